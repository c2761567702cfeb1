/* SPDX-License-Identifier: MIT
 *
 * Stories of crashes: who notices, when at the earliest and at the latest, and on what evidence.
 */
#include "lib/story.h"

/* SWIM alone: what happens when no machine tells that a process is gone. */
static void unwatched(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    options->watch_connections = 0;
}

/* Among up to 32 members, random gossip misses one in about a thousandth of the runs. The checksums of the lists then repair that. */
static void expect_gossip_of_death_within(struct story *c, span time, nodes dead)
{
    advance(c, time);
    unsigned others = story_world(c)->host_count - 1, told = times_told(c, except(dead), HEARSAY_MEMBER_FAILED, dead);
    expect(c, told + 1 >= others, "gossip misses at most one member, but only %u of %u know", told, others);

    expect_sees_within(c, seconds(5) - time, except(dead), dead, DEAD);
}

STORY(the_rings_bring_a_crash_to_the_last_member_soon_after_the_grace)
{
    start(c, 40);
    advance(c, seconds(30));
    crash(c, n7);
    expect_sees_within(c, ms(1490), except(n7), n7, DEAD);
}

STORY(a_process_that_is_gone_is_known_to_all_soon_after_the_grace)
{
    start(c, 20);
    advance(c, seconds(3)); /* all have found whom to watch */
    crash(c, n7);
    expect_never_sees_for(c, seconds(0.99), except(n7), n7, DEAD);
    expect_gossip_of_death_within(c, ms(500), n7);
    expect_converged_within(c, seconds(1));
}

static void without_grace(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    options->restart_grace_ms = 0;
}

/* Whom the first copies miss hears of it with the next ticks of gossip. */
STORY(without_a_grace_gossip_tells_of_a_crash_within_half_a_second)
{
    start_with(c, 20, without_grace);
    advance(c, seconds(3)); /* all have found whom to watch */
    crash(c, n7);
    expect_gossip_of_death_within(c, ms(500), n7);
}

STORY(who_is_stopped_for_five_seconds_is_not_gone)
{
    start(c, 20);
    advance(c, seconds(3)); /* all have found whom to watch */
    freeze(c, n7 | n8);
    advance(c, seconds(5));
    thaw(c, n7 | n8);
    expect_nobody_buried_for(c, seconds(30), nobody);
}

/* It refuses one member and lets others connect. */
STORY(a_firewall_that_rejects_some_buries_nobody)
{
    start(c, 12);
    advance(c, seconds(3)); /* all have found whom to watch */
    for (unsigned i = 2; i <= 5; i++) {
        network_bar(host_of(c, n(i)), host_of(c, n1), BARRIER_REJECTION);
    }
    expect_nobody_buried_for(c, seconds(60), nobody);
}

/* Only datagrams get through, and the process is busy for a while. */
STORY(who_refuses_all_connections_and_pauses_is_not_gone)
{
    start(c, 12);
    advance(c, seconds(3)); /* all have found whom to watch */
    for (unsigned i = 2; i <= 12; i++) {
        network_bar(host_of(c, n(i)), host_of(c, n1), BARRIER_REFUSAL);
    }
    advance(c, seconds(5));
    freeze(c, n1);
    advance(c, seconds(5));
    thaw(c, n1);
    expect_nobody_buried_for(c, seconds(30), nobody);
}

/* With n <= 10, four probe intervals is the least suspicion and six times that the longest; a member that is probed round robin waits at most
 * 2n - 1 intervals for its turn at one observer. */
STORY(a_crash_is_noticed_within_the_bounds_of_the_algorithm)
{
    start_with(c, 10, unwatched);
    crash(c, n4);
    span suspected = expect_told_within(c, seconds(20), n1, HEARSAY_MEMBER_SUSPECT, n4);
    expect(c, suspected >= ms(990), "a probe runs a whole interval before anybody is suspected");
    expect_never_sees_for(c, seconds(3.5), except(n4), n4, DEAD);
    expect_sees_within(c, seconds(25), except(n4), n4, DEAD);
    expect_converged_within(c, seconds(1));
}

STORY(a_crash_is_usually_known_to_all_within_fifteen_seconds)
{
    start_with(c, 30, unwatched);
    crash(c, n7);
    span first = expect_sees_within(c, seconds(15), except(n7), n7, DEAD);
    expect(c, first >= seconds(4), "nobody is buried before the least suspicion has passed");
}

STORY(all_hear_of_a_death_soon_after_the_first)
{
    start(c, 30);
    crash(c, n9);
    while (times_told(c, everyone, HEARSAY_MEMBER_FAILED, n9) == 0 && time_of(c) < seconds(60)) {
        advance(c, ms(10));
    }
    expect_gossip_of_death_within(c, seconds(1), n9);
}

static void three_of_ours(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    if (number > 3) {
        options->announce_abilities = options->watch_connections = options->eager = 0;
        options->healing = options->extensions = options->final_probe = 0;
    }
}

/* Members of memberlist's kind would pass it on with their ticks, a few at a time. */
STORY(ours_tell_all_of_a_crash_at_once)
{
    start_with(c, 40, three_of_ours);
    advance(c, seconds(30));
    crash(c, n(40));
    expect_told_within(c, seconds(20), n1, HEARSAY_MEMBER_SUSPECT, n(40)); /* nobody watches it, so a probe must happen to meet it */
    expect_told_within(c, seconds(2), n1, HEARSAY_MEMBER_FAILED, n(40));
    expect_sees_within(c, ms(150), from_to(4, 39), n(40), DEAD);
    expect_sees_within(c, ms(300), n2 | n3, n(40), DEAD); /* ours make a final probe first */
}

STORY(a_machine_that_is_switched_off_is_noticed_like_a_crash)
{
    start(c, 10);
    switch_off(c, n(10));
    expect_sees_within(c, seconds(45), from_to(1, 9), n(10), DEAD);
}

STORY(three_of_twenty_crash_at_once)
{
    start(c, 20);
    crash(c, n3 | n8 | n(15));
    expect_sees_within(c, seconds(40), except(n3 | n8 | n(15)), n3 | n8 | n(15), DEAD);
    expect_converged_within(c, seconds(1));
    expect_nobody_buried_for(c, seconds(20), nobody);
}

STORY(half_of_the_cluster_crashes_and_the_other_half_knows)
{
    start(c, 20);
    crash(c, from_to(11, 20));
    expect_sees_within(c, seconds(90), from_to(1, 10), from_to(11, 20), DEAD);
    expect_converged_within(c, seconds(5));
}

STORY(the_survivor_of_two_needs_no_confirmation)
{
    start_with(c, 2, unwatched);
    crash(c, n2);
    span noticed = expect_sees_within(c, seconds(8), n1, n2, DEAD);
    expect(c, noticed >= seconds(4.9), "one probe and the least suspicion lie before it");
    struct hearsay_cause cause = last_cause(c, n1, HEARSAY_MEMBER_FAILED, n2);
    expect(c, cause.confirmations_wanted == 0 && cause.reason == HEARSAY_BECAUSE_TIMER, "nobody could have confirmed");
}

/* By default a relay's "no answer" comes just after the probe has ended: 500 ms until relays are asked, 500 ms that they wait. */
static void quick_relays(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    options->probe_timeout_ms = 300;
    options->watch_connections = 0;
}

static void slow_to_judge(struct story *c, struct hearsay_options *options, unsigned number)
{
    unwatched(c, options, number);
    options->suspicion_mult = 30;
}

STORY(a_suspect_is_still_probed)
{
    start_with(c, 2, slow_to_judge);
    crash(c, n2);
    expect_sees_within(c, seconds(10), n1, n2, SUSPECT);

    uint64_t before = counters_of(c, n1)->probes;
    advance(c, seconds(15));
    expect(c, counters_of(c, n1)->probes > before, "n1 goes on probing");
}

STORY(a_verdict_carries_its_evidence)
{
    start_with(c, 6, quick_relays);
    crash(c, n3);
    expect_sees_within(c, seconds(40), except(n3), n3, DEAD);
    unsigned by_own_probe = 0, by_own_timer = 0;
    for (unsigned i = 1; i <= 6; i++) {
        struct hearsay_cause suspicion = last_cause(c, n(i), HEARSAY_MEMBER_SUSPECT, n3);
        struct hearsay_cause death = last_cause(c, n(i), HEARSAY_MEMBER_FAILED, n3);
        if (suspicion.reason == HEARSAY_BECAUSE_PROBE_FAILED) {
            by_own_probe++;
            expect(c, suspicion.probe.direct == HEARSAY_PATH_SILENT && suspicion.probe.relays_asked == 3, "all paths of the probe are told");
            expect(c, suspicion.probe.stream == HEARSAY_PATH_REFUSED, "the stream was refused: the process is gone");
            expect(c, suspicion.probe.nacks == 3, "three relays said so too");
        }
        if (death.reason == HEARSAY_BECAUSE_TIMER) {
            by_own_timer++;
            expect(c, death.timer_min_ms == 4000 && death.timer_max_ms == 24000, "the timer's bounds are told");
            expect(c, death.timer_ran_ms >= 4000 && death.confirmations <= 2, "and how long it ran");
        }
    }
    expect(c, by_own_probe > 0 && by_own_timer > 0, "somebody's own probe and somebody's own timer were behind it");
}

STORY(a_process_that_is_back_within_half_a_second_is_no_failure)
{
    start(c, 8);
    advance(c, seconds(1));
    crash(c, n5);
    advance(c, ms(500));
    restart(c, n5);
    join(c, n5, n1);
    expect_joined_within(c, seconds(2), n5);
    expect_nobody_buried_for(c, seconds(60), nobody);
    expect_converged_within(c, 0);
}

STORY(a_crashed_node_comes_back_under_its_name_and_address)
{
    start(c, 8);
    crash(c, n5);
    expect_sees_within(c, seconds(40), except(n5), n5, DEAD);
    restart(c, n5);
    join(c, n5, n2);
    expect_converged_within(c, seconds(2));
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
