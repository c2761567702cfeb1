/* SPDX-License-Identifier: MIT
 *
 * The option unreachable_ms shortens the suspicion of a silent host, and no other.
 */
#include "../lib/story.h"

#include <hearsay/network.h>

static void impatient(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->unreachable_ms = 300;
}

static void lose_power_among(struct story *c, unsigned count)
{
    start_with(c, count, impatient);
    advance(c, seconds(20));
    switch_off(c, n1);
    expect_sees_within(c, seconds(4.5), from_to(2, count), n1, DEAD);

    unsigned finders = 0;
    for (unsigned i = 2; i <= count; i++) {
        finders += last_cause(c, n(i), HEARSAY_MEMBER_FAILED, n1).reason == HEARSAY_BECAUSE_UNREACHABLE;
    }
    expect(c, finders > 0, "the first verdict names its reason");
}

STORY(the_survivor_of_a_pair_detects_a_silent_host_early)
{
    lose_power_among(c, 2);
}

STORY(twenty_members_detect_a_silent_host_early)
{
    lose_power_among(c, 20);
}

STORY(a_paused_process_keeps_its_whole_suspicion)
{
    start_with(c, 5, impatient);
    advance(c, seconds(20));
    freeze(c, n1);
    expect_nobody_buried_for(c, seconds(4.5), nobody);
    thaw(c, n1);
    expect_nobody_buried_for(c, seconds(10), nobody);
}

STORY(a_far_member_keeps_its_whole_suspicion)
{
    latency(c, ms(300), 0);
    start_with(c, 5, impatient);
    advance(c, seconds(60));
    switch_off(c, n1);
    expect_never_sees_for(c, seconds(5), except(n1), n1, DEAD);
}

static void note_blocked_tcp(void *is_named, const struct hearsay_trouble *trouble)
{
    *(bool *)is_named |= trouble->kind == HEARSAY_TROUBLE_TCP_BLOCKED;
}

/* One member finds the block. The other hears of it from n3, and does not wait for a finding of its own. */
STORY(a_member_with_blocked_tcp_keeps_its_whole_suspicion)
{
    start_with(c, 3, impatient);
    network_bar(host_of(c, n1), host_of(c, n3), BARRIER_IGNORING);
    network_bar(host_of(c, n2), host_of(c, n3), BARRIER_IGNORING);

    for (bool is_named = false; !is_named; advance(c, ms(100))) {
        expect(c, time_of(c) < seconds(90), "somebody reports the block");
        hearsay_each_trouble(host_of(c, n1)->node, note_blocked_tcp, &is_named);
        hearsay_each_trouble(host_of(c, n2)->node, note_blocked_tcp, &is_named);
    }
    advance(c, seconds(6));

    freeze(c, n3);
    expect_nobody_buried_for(c, seconds(4.5), nobody);
}

STORY(a_device_behind_a_hub_keeps_its_whole_suspicion)
{
    story_world(c)->options.topology = (struct topology){TOPOLOGY_NAT, 1};
    start_with(c, 5, impatient);
    advance(c, seconds(20));
    switch_off(c, n5);

    expect_never_sees_for(c, seconds(8), except(n5), n5, DEAD);
    expect_sees_within(c, seconds(30), except(n5), n5, DEAD);
    for (unsigned i = 1; i < 5; i++) {
        expect(c, last_cause(c, n(i), HEARSAY_MEMBER_FAILED, n5).reason != HEARSAY_BECAUSE_UNREACHABLE, "n%u has waited", i);
    }
}

STORY(an_isolated_node_still_delays_its_verdicts)
{
    start_with(c, 8, impatient);
    advance(c, seconds(20));
    partition(c, n1, except(n1));
    expect_never_sees_for(c, seconds(12), n1, except(n1), DEAD);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
