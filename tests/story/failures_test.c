/* SPDX-License-Identifier: MIT
 *
 * Failures outlive restarts: nodes learn from each other who has failed and since when, and forget together.
 */
#include "lib/story.h"
#include "sim/world/world.h"

static void renew(struct story *c, nodes who, nodes through)
{
    crash(c, who);
    restart(c, who);
    join(c, who, through);
    advance(c, seconds(20));
}

static span failed_for(struct story *c, nodes who, const char *name)
{
    struct hearsay_member member;
    expect(c, hearsay_find_member(host_of(c, who)->node, name, &member) && member.status == DEAD, "%s is listed as failed", name);
    return host_now(host_of(c, who)) - member.status_since_us;
}

static void forgets_after_five_minutes(struct story *, struct hearsay_options *options, unsigned)
{
    options->reconnect_timeout_ms = 300000;
}

STORY(a_rolling_restart_keeps_a_failure_and_its_time)
{
    start_with(c, 4, forgets_after_five_minutes);
    set_tag(c, n4, "role", "db");
    advance(c, seconds(1));
    crash(c, n4);
    expect_sees_within(c, seconds(10), except(n4), n4, DEAD);
    span failed_at = time_of(c);
    renew(c, n1, n2);
    renew(c, n2, n3);
    renew(c, n3, n1);
    span off = failed_for(c, n3, "n4") + seconds(1) - (time_of(c) - failed_at);
    expect(c, off < seconds(2), "n3 knows since when");
    expect_tag_within(c, 0, n3, n4, "role", "db");
    expect(c, times_told(c, n3, HEARSAY_MEMBER_LEARNED, n4) == 1, "n3 is told once");
    expect_never_told(c, n3, HEARSAY_MEMBER_FAILED, n4);
    expect_never_sees_for(c, failed_at + seconds(299) - time_of(c), except(n4), n4, NONE);
    expect_sees_within(c, seconds(2), except(n4), n4, NONE);
    expect_never_sees_for(c, seconds(100), except(n4), n4, DEAD);
}

STORY(a_node_learns_of_lives_that_began_and_ended_while_it_was_cut_off)
{
    start(c, 4);
    start_apart(c, 2);
    cut(c, n4, everyone);
    join(c, n5 | n6, n1);
    expect_sees_within(c, seconds(5), n1 | n2 | n3, n5 | n6, ALIVE); /* with n4 cut off, gossip can miss one, and repair tells it */
    advance(c, ms(500));
    crash(c, n5);
    leave(c, n6);
    expect_sees_within(c, seconds(30), n2, n5, DEAD);
    expect_sees_within(c, seconds(4), n2, n6, LEFT);
    advance(c, seconds(2));
    mend(c);
    advance(c, seconds(6)); /* one limit for both: an old list may tell it of n5 before repair tells it of n6 */
    expect_sees_within(c, 0, n4, n5, DEAD);
    expect_sees_within(c, seconds(1), n4, n6, LEFT);
}

STORY(a_newcomer_learns_of_more_departures_than_a_sketch_holds)
{
    start(c, 44);
    leave(c, from_to(5, 44));
    advance(c, seconds(60));
    start_apart(c, 1);
    join(c, n(45), n1);
    expect_sees_within(c, seconds(10), n(45), from_to(5, 44), LEFT);
    expect_never_told(c, n(45), HEARSAY_MEMBER_LEAVE, nobody);
}

static void expect_it_stays_gone(struct story *c, bool is_pruned)
{
    start(c, 4);
    freeze(c, n3);
    cut(c, n3, everyone);
    leave(c, n4);
    expect_sees_within(c, seconds(10), n1 | n2, n4, LEFT);
    advance(c, seconds(10));
    crash(c, n4);
    if (is_pruned) {
        forget_for_good(c, n1, n4);
    }
    advance(c, seconds(400));
    renew(c, n1, n2);
    renew(c, n2, n1);
    mend(c);
    thaw(c, n3);
    expect_agree_within(c, seconds(20), n1 | n2 | n3);
    advance(c, seconds(60));
    expect_never_told(c, n1 | n2, HEARSAY_MEMBER_JOIN, n4);
    expect_never_sees_for(c, seconds(1), n1 | n2, n4, DEAD);
}

STORY(a_member_that_left_does_not_return_at_nodes_that_have_restarted)
{
    expect_it_stays_gone(c, false);
}

STORY(a_member_that_was_pruned_does_not_return_at_nodes_that_have_restarted)
{
    expect_it_stays_gone(c, true);
}

static void reclaims_names(struct story *, struct hearsay_options *options, unsigned)
{
    options->dead_reclaim_ms = 1000;
}

STORY(a_member_that_moves_while_it_is_suspected_soon_has_its_name_again)
{
    start_with(c, 4, reclaims_names);
    switch_off(c, n4);
    expect_sees_within(c, seconds(10), n1, n4, SUSPECT);
    restart_at_new_address(c, n4);
    join(c, n4, n1);
    expect_told_within(c, seconds(20), n1, HEARSAY_MEMBER_FAILED, n4);
    expect_converged_within(c, seconds(6));
}

STORY(a_node_that_leaves_while_its_seed_stalls_is_listed_as_left)
{
    start(c, 2);
    start_apart(c, 1);
    freeze(c, n1);
    join(c, n3, n1);
    advance(c, ms(400));
    leave(c, n3);
    advance(c, ms(500));
    expect_never_told(c, n3, HEARSAY_LEAVE_DONE, nobody);
    thaw(c, n1);
    expect_told_within(c, seconds(10), n3, HEARSAY_LEAVE_DONE, nobody);
    crash(c, n3);
    expect_sees(c, n1 | n2, n3, LEFT);
}

STORY(a_node_that_was_away_takes_over_the_time_of_a_failure)
{
    start_with(c, 5, forgets_after_five_minutes);
    freeze(c, n1);
    crash(c, n5);
    advance(c, seconds(20));
    thaw(c, n1);
    advance(c, seconds(200));
    expect_sees_within(c, seconds(100), n2, n5, NONE);
    expect_sees_within(c, seconds(2), n1 | n3 | n4, n5, NONE);
}

STORY(nodes_that_never_met_a_failed_member_find_it_again)
{
    start(c, 3);
    crash(c, n3);
    advance(c, seconds(60));
    renew(c, n1, n2);
    renew(c, n2, n1);
    restart(c, n3);
    expect_converged_within(c, seconds(30));
}

STORY(a_node_that_missed_a_prune_does_not_bring_the_member_back)
{
    start(c, 4);
    crash(c, n4);
    advance(c, seconds(60));
    cut(c, n3, everyone);
    forget_for_good(c, n1, n4);
    advance(c, seconds(60));
    renew(c, n1, n2);
    renew(c, n2, n1);
    mend(c);
    expect_never_sees_for(c, seconds(90), n1 | n2, n4, DEAD);
    expect_sees(c, except(n4), n4, NONE);
}

STORY(a_member_that_is_pruned_before_it_fails_stays_away)
{
    start(c, 6);
    struct rng *rng = &story_world(c)->rng;
    switch_off(c, n6);
    cut(c, n5, everyone);
    advance(c, ms((double)rng_below(rng, 3000)));
    forget_for_good(c, n1, n6);
    advance(c, ms((double)rng_below(rng, 1000u << rng_below(rng, 7))));
    mend(c);
    expect_sees_within(c, seconds(60), except(n6), n6, NONE);
    expect_never_sees_for(c, seconds(90), except(n6), n6, DEAD);
}

static enum hearsay_status status_at(struct story *c, nodes who, nodes whom)
{
    struct hearsay_member member;
    return hearsay_find_member(host_of(c, who)->node, host_of(c, whom)->name, &member) ? member.status : NONE;
}

/* n1 to n3 stay. Whatever happens to the others, and whoever misses it, all end with the same failures. */
STORY(all_agree_on_who_has_failed_after_random_comings_and_goings)
{
    start(c, 6);
    struct rng *rng = &story_world(c)->rng;
    nodes down = nobody;
    for (unsigned step = 0; step < 12; step++) {
        nodes stayer = n(1 + (unsigned)rng_below(rng, 3)), other = n(4 + (unsigned)rng_below(rng, 3));
        bool is_known = status_at(c, stayer, other) != NONE, is_down = (down & other) != 0;
        switch (rng_below(rng, 7)) {
        case 0:
            cut(c, stayer, everyone);
            break;
        case 1:
            mend(c);
            break;
        case 2:
            is_known ? force_leave(c, stayer, other) : mend(c);
            break;
        case 3:
            is_known ? forget_for_good(c, stayer, other) : mend(c);
            break;
        default:
            if (is_down) {
                restart(c, other);
                join(c, other, n1 | n2 | n3);
            } else if (rng_below(rng, 3) == 0) {
                leave(c, other);
                advance(c, ms((double)rng_below(rng, 4000)));
                crash(c, other);
            } else {
                rng_below(rng, 2) == 0 ? crash(c, other) : switch_off(c, other);
            }
            down ^= other;
        }
        advance(c, ms((double)rng_below(rng, 500u << rng_below(rng, 8))));
    }
    mend(c);
    join(c, from_to(4, 6) & ~down, n1);
    expect_converged_within(c, seconds(25));
    advance(c, seconds(120)); /* only exchanges of lists compare the members that are gone */
    expect_converged_within(c, 0);
    for (unsigned gone = 4; gone <= 6; gone++) {
        for (unsigned i = 2; i <= 6; i++) {
            expect(c, (down & n(i)) != 0 || (status_at(c, n(i), n(gone)) == DEAD) == (status_at(c, n1, n(gone)) == DEAD),
                   "n1 and n%u agree whether n%u has failed", i, gone);
        }
    }
}

STORY(a_pruned_member_can_join_and_fail_again)
{
    start(c, 4);
    crash(c, n4);
    advance(c, seconds(60));
    forget_for_good(c, n1, n4);
    advance(c, seconds(10));
    restart(c, n4);
    join(c, n4, n1);
    advance(c, seconds(10));
    expect_converged_within(c, 0);
    crash(c, n4);
    advance(c, seconds(60));
    renew(c, n2, n1);
    expect_sees(c, except(n4), n4, DEAD);
}

STORY(a_tag_lets_a_failed_member_be_forgotten_soon)
{
    start(c, 6);
    set_tag(c, n4, "hearsay_forget_s", "10");
    set_tag(c, n5, "hearsay_forget_s", "10s");
    advance(c, seconds(2));
    crash(c, n4 | n5 | n6);
    expect_sees_within(c, seconds(15), n1 | n2 | n3, n4 | n5 | n6, DEAD);
    expect_sees_within(c, seconds(11), n1 | n2 | n3, n4, NONE);

    expect_never_sees_for(c, seconds(90), n1 | n2 | n3, n4, DEAD); /* no state sync brings it back */
    expect_sees(c, n1 | n2 | n3, n5 | n6, DEAD);
    restart(c, n4);
    join(c, n4, n1);
    expect_sees_within(c, seconds(5), n1 | n2 | n3, n4, ALIVE);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
