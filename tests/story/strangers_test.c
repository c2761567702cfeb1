/* SPDX-License-Identifier: MIT
 *
 * Stories of two clusters that have nothing to do with each other, until the address of a dead member of one goes to a machine of the
 * other.
 */
#include "lib/story.h"

/* Events and tags, four in a second. */
static void tell_news(struct story *c, nodes who, span time)
{
    for (span end = time_of(c) + time; time_of(c) < end;) {
        set_tag(c, who, "release", time_of(c) / 250000 % 2 == 0 ? "even" : "odd");
        send_event(c, who, "deploy", "");
        advance(c, ms(250));
    }
}

static void expect_strangers(struct story *c, nodes some, nodes others)
{
    expect_sees(c, some, others, NONE);
    expect_sees(c, others, some, NONE);
    expect_heard_times(c, others, "deploy", 0);
}

static void lists_are_exchanged_every_second(struct story *, struct hearsay_options *options, unsigned)
{
    options->push_pull_interval_ms = 1000;
}

/* Its seeds do not answer yet, and agents wait between two attempts: then it has nobody, and joins nobody. */
STORY(who_is_still_alone_is_not_drawn_into_the_cluster_that_had_its_address)
{
    start_with(c, 5, lists_are_exchanged_every_second);
    start_apart_with(c, 1, lists_are_exchanged_every_second);
    crash(c, n5 | n6);
    restart_at_address_of(c, n6, n5);
    tell_news(c, n1, seconds(20));
    advance(c, seconds(300));
    expect_sees(c, from_to(1, 4), n5, DEAD);
    expect_strangers(c, from_to(1, 4), n6);
}

/* Who gets no answer asks others to try, and one of these is a stranger by now. */
STORY(a_stranger_that_is_asked_to_relay_tells_nothing_of_its_cluster)
{
    start(c, 5);
    start_apart(c, 3);
    join(c, n7 | n8, n6);
    expect_agree_within(c, seconds(5), from_to(6, 8));
    crash(c, n5 | n8);
    restart_at_address_of(c, n8, n5);
    join(c, n8, n6);
    cut(c, n1, n2 | n3 | n4);
    for (int i = 0; i < 40; i++) {
        set_tag(c, n6 | n7 | n8, "release", i % 2 == 0 ? "even" : "odd");
        tell_news(c, n1 | n2, ms(250));
    }
    mend(c);
    advance(c, seconds(120));
    expect_strangers(c, from_to(1, 4), from_to(6, 8));
}

/* The list of seeds names an address, and a cluster of strangers has it by now. */
STORY(a_seed_whose_address_went_to_another_cluster_does_not_merge_the_two)
{
    start(c, 5);
    start_apart(c, 3);
    join(c, n7 | n8, n6);
    expect_agree_within(c, seconds(5), from_to(6, 8));
    crash(c, n5 | n8);
    expect_sees_within(c, seconds(60), from_to(1, 4), n5, DEAD);
    restart_at_address_of(c, n8, n5);
    join(c, n8, n6);
    expect_joined_within(c, seconds(30), n8);
    join(c, n1, n8);
    expect_join_fails_within(c, seconds(30), n1);
    advance(c, seconds(600)); /* seeds are asked again for as long as an agent runs, and the dead are not listed so long */
    join(c, n1, n8);
    expect_join_fails_within(c, seconds(30), n1);
    advance(c, seconds(60));
    expect_strangers(c, from_to(1, 4), from_to(6, 8));
}

/* The stranger has only just started there, and joins its own cluster a moment later. */
STORY(a_seed_whose_address_goes_to_a_starting_stranger_does_not_merge_the_two)
{
    start(c, 3);
    start_apart(c, 2);
    crash(c, n3 | n5);
    expect_sees_within(c, seconds(60), n1 | n2, n3, DEAD);
    restart_at_address_of(c, n5, n3);
    join(c, n1, n5);
    advance(c, ms(300));
    join(c, n5, n4);
    expect_join_fails_within(c, seconds(30), n1);
    advance(c, seconds(60));
    expect_strangers(c, n1 | n2, n4 | n5);
}

/* But whoever replaces the seed is welcome: it is alone, or with some of ours already. */
STORY(a_new_node_at_the_address_of_a_dead_seed_is_joined)
{
    start(c, 4);
    start_apart(c, 2);
    crash(c, n3 | n4 | n5 | n6);
    expect_sees_within(c, seconds(60), n1 | n2, n3 | n4, DEAD);
    restart_at_address_of(c, n5, n3);
    join(c, n1, n5);
    expect_joined_within(c, seconds(30), n1);
    restart_at_address_of(c, n6, n4);
    join(c, n6, n2);
    expect_joined_within(c, seconds(30), n6);
    join(c, n1, n6);
    expect_joined_within(c, seconds(30), n1);
    expect_sees_within(c, seconds(30), n1 | n2 | n5 | n6, n1 | n2 | n5 | n6, ALIVE);
}

/* Who comes back remembers places, and a cluster of strangers has one of them by now. */
STORY(a_snapshot_does_not_lead_into_the_cluster_that_got_a_members_address)
{
    start(c, 4);
    start_apart(c, 3);
    join(c, n6 | n7, n5);
    expect_agree_within(c, seconds(5), from_to(5, 7));
    crash(c, n1 | n2 | n7);
    restart_at_address_of(c, n7, n2);
    join(c, n7, n5);
    expect_joined_within(c, seconds(30), n7);
    restart(c, n1);
    join_former(c, n1, n7, n2);
    expect_join_fails_within(c, seconds(30), n1);
    join_former(c, n1, n3, n3);
    expect_joined_within(c, seconds(30), n1);
    advance(c, seconds(60));
    expect_sees(c, n1 | n3 | n4, n1 | n3 | n4, ALIVE);
    expect_strangers(c, from_to(1, 4), from_to(5, 7));
}

/* Two clusters start again after a power failure, and have changed addresses. Who is alone there now finds its own cluster a moment later.
 */
STORY(a_snapshot_does_not_lead_to_a_stranger_that_only_just_started)
{
    start(c, 2);
    start_apart(c, 2);
    crash(c, everyone);
    restart(c, n1 | n3);
    restart_at_address_of(c, n4, n2);
    remember(c, n1, n2);
    join_former(c, n1, n4, n2);
    expect_join_fails_within(c, seconds(30), n1);
    join(c, n4, n3);
    expect_joined_within(c, seconds(30), n4);
    advance(c, seconds(60));
    expect_strangers(c, n1, n3 | n4);
}

/* All start again with each other's addresses, and with nothing but their snapshots. */
STORY(snapshots_bring_all_together_after_their_addresses_changed_hands)
{
    start(c, 4);
    crash(c, from_to(1, 4));
    restart_at_address_of(c, n1, n2);
    restart_at_address_of(c, n2, n3);
    join_former(c, n1, n2, n3);
    expect_joined_within(c, seconds(30), n1);
    restart_at_address_of(c, n3, n4);
    remember(c, n3, n1 | n2 | n4);
    join_former(c, n3, n1, n4); /* whose name is not there, but others are */
    expect_joined_within(c, seconds(30), n3);
    expect_sees_within(c, seconds(30), from_to(1, 3), from_to(1, 3), ALIVE);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}

/* A firewall parts n6 from the old members, so it never hears of n7. The others tell n7 that n6 has failed. */
STORY(a_member_that_missed_a_join_answers_the_final_probe_of_the_newcomer)
{
    start(c, 6);
    start_apart(c, 1);
    cut(c, n6, from_to(1, 5));
    join(c, n7, n1);
    expect_never_sees_for(c, seconds(60), n7, n6, DEAD);
}

/* n6 still lists n5 at its former address. */
STORY(a_member_that_missed_a_move_answers_the_final_probe_from_the_new_address)
{
    start(c, 6);
    freeze(c, n6);
    cut(c, n6, from_to(1, 5));
    leave(c, n5);
    expect_sees_within(c, seconds(5), from_to(1, 4), n5, LEFT);
    crash(c, n5);
    restart_at_new_address(c, n5);
    join(c, n5, n1);
    mend(c);
    cut(c, n6, from_to(1, 4));
    thaw(c, n6);
    expect_never_sees_for(c, seconds(60), n5, n6, DEAD);
}
