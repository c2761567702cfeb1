/* SPDX-License-Identifier: MIT
 *
 * Stories of accusations that turn out wrong, and of cuts that hit one member or one direction only.
 */
#include "lib/story.h"

#include "core/wire/message.h"

#include <hearsay/simulation.h>

STORY(an_isolated_node_is_suspected_then_declared_dead_then_welcomed_back)
{
    start(c, 5);
    cut(c, n3, everyone);
    expect_never_sees_for(c, seconds(0.9), except(n3), n3, SUSPECT);
    expect_sees_within(c, seconds(15), except(n3), n3, SUSPECT);
    expect_sees_within(c, seconds(30), except(n3), n3, DEAD);
    mend(c);
    expect_converged_within(c, seconds(15));
}

STORY(a_suspect_that_hears_of_it_denies_with_a_new_incarnation)
{
    start(c, 8);
    cut(c, n3, everyone);
    expect_sees_within(c, seconds(15), n1, n3, SUSPECT);
    mend(c);
    expect_sees_within(c, seconds(5), except(n3), n3, ALIVE);
    struct hearsay_member member;
    expect(c, hearsay_find_member(host_of(c, n1)->node, "n3", &member) && member.incarnation > 1, "n3 has a new incarnation");
    expect(c, counters_of(c, n3)->refutations > 0, "n3 denied");
    expect(c, times_told(c, everyone, HEARSAY_MEMBER_FAILED, n3) == 0, "nobody declared it dead");
    expect(c, times_told(c, n1, HEARSAY_MEMBER_ALIVE, n3) > 0, "n1 is told that nothing happened after all");
}

STORY(a_one_way_cut_is_survived_through_indirect_probes)
{
    start(c, 5);
    cut_one_way(c, n1, n2);
    expect_never_sees_for(c, seconds(60), everyone, n1 | n2, SUSPECT);
}

STORY(a_pair_that_cannot_talk_is_kept_alive_by_the_others)
{
    start(c, 5);
    cut(c, n1, n2);
    expect_never_sees_for(c, seconds(60), everyone, n1 | n2, SUSPECT);
}

/* What n3 says is lost, what it hears is not: it learns that it is accused, but its denials do not get out. */
STORY(a_node_that_cannot_be_heard_is_declared_dead_and_comes_back)
{
    start(c, 6);
    cut_one_way(c, n3, everyone);
    expect_sees_within(c, seconds(40), except(n3), n3, DEAD);
    mend(c);
    expect_converged_within(c, seconds(20));
}

STORY(a_flapping_link_does_no_lasting_harm)
{
    start(c, 8);
    for (int i = 0; i < 15; i++) {
        cut(c, n3, everyone);
        advance(c, seconds(2));
        mend(c);
        advance(c, seconds(4));
    }
    expect(c, times_declared_dead(c, except(n3), except(n3)) == 0, "nobody behind a good link was declared dead by another");
    expect_converged_within(c, seconds(40));
    expect_nobody_buried_for(c, seconds(60), nobody);
}

static void set_incarnation(struct story *c, nodes who, uint32_t incarnation)
{
    hearsay_age_counters(host_of(c, who)->node, host_now(host_of(c, who)), incarnation, 0);
    host_drain(host_of(c, who));
}

static void start_with_old_member(struct story *c, uint32_t incarnation)
{
    start_apart(c, 5);
    set_incarnation(c, n3, incarnation);
    join(c, except(n1), n1);
    expect_converged_within(c, seconds(5));
}

static void return_after_each_end(struct story *c, uint32_t incarnation)
{
    start_with_old_member(c, incarnation);
    for (unsigned way = 0; way < 4; way++) {
        if (way == 3) {
            leave(c, n3);
            advance(c, seconds(5));
        }
        crash(c, n3);
        advance(c, seconds(way == 2 ? 90 : 3 * way)); /* unnoticed, listed as failed, purged, left */

        restart(c, n3);
        set_tag(c, n3, "load", way % 2 == 0 ? "low" : "high");
        join(c, n3, n1);
        expect_tag_within(c, seconds(15), everyone, n3, "load", way % 2 == 0 ? "low" : "high");
        expect_converged_within(c, seconds(15));
    }
}

STORY(a_member_returns_after_a_million_incarnations)
{
    return_after_each_end(c, 1060000);
}

STORY(a_member_returns_after_four_billion_incarnations)
{
    return_after_each_end(c, 4000000000U);
}

STORY(a_node_that_was_away_follows_a_member_that_has_counted_far_ahead)
{
    start_with_old_member(c, 1U << 31);
    cut(c, n5, everyone);
    set_incarnation(c, n3, 3000000000U);
    set_tag(c, n3, "load", "high");
    advance(c, seconds(3));
    mend(c);
    expect_tag_within(c, seconds(15), everyone, n3, "load", "high");
}

STORY(a_lie_cannot_use_up_the_incarnations)
{
    start(c, 5);
    static const uint32_t lies[] = {UINT32_MAX, UINT32_MAX - 1, 1U << 31};
    for (unsigned i = 0; i < 3; i++) {
        struct message lie = {.type = MESSAGE_DEAD, .accusation = {lies[i], hearsay_string("n3"), hearsay_string("n1")}};
        struct hearsay_address from = world_address(host_of(c, n1)->place);
        for (unsigned to = 2; to <= 5; to++) {
            struct hearsay_bytes bytes = message_bytes(&lie, (uint8_t[MESSAGE_BYTES_MAX]){0});
            hearsay_receive_packet(host_of(c, n(to))->node, host_now(host_of(c, n(to))), &from, bytes.data, bytes.size);
            host_drain(host_of(c, n(to)));
        }
        expect_never_sees_for(c, seconds(10), everyone, n3, DEAD);
    }

    expect(c, counters_of(c, n3)->drop_leap == 2, "only the last lie is worth a denial");
    set_tag(c, n3, "load", "high");
    expect_tag_within(c, seconds(1), everyone, n3, "load", "high");
}

STORY(nodes_that_cannot_agree_correct_each_other_slowly)
{
    start_with_old_member(c, UINT32_MAX);
    crash(c, n3);
    expect_sees_within(c, seconds(10), except(n3), n3, DEAD);
    restart(c, n3);
    join(c, n3, n1);
    advance(c, seconds(20));
    uint64_t sent = host_of(c, n3)->traffic.packets_out;
    expect(c, sent < 1000, "it has sent %llu datagrams", (unsigned long long)sent);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
