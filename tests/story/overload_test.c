/* SPDX-License-Identifier: MIT
 *
 * Stories of too much: events by the thousand, bounded queues, no false failures.
 */
#include "lib/story.h"

#include <stdio.h>

static void small_queues(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    options->queue_max = 256;
    options->compression = 0;
}

STORY(thousands_of_events_fill_queues_to_their_bound_and_harm_nobody)
{
    start_with(c, 10, small_queues);
    for (int i = 0; i < 300; i++) {
        char name[24];
        for (int k = 0; k < 10; k++) {
            (void)snprintf(name, sizeof name, "event-%d-%d", i, k);
            send_event(c, n(1 + (unsigned)k), name, "some payload of a middling size, as events have");
        }
        expect_nobody_buried_for(c, ms(10), nobody);
        expect(c, stats_of(c, n1).event_queue <= 256, "the queue of events keeps its bound");
    }
    expect_nobody_buried_for(c, seconds(20), nobody);
    expect(c, times_told(c, everyone, HEARSAY_USER_EVENT, nobody) == 10 * 3000, "all have heard all");
    expect_converged_within(c, seconds(1));
    expect(c, stats_of(c, n1).event_queue == 0, "the queue empties");
    send_event(c, n1, "afterwards", "");
    expect_heard_within(c, seconds(2), everyone, "afterwards");
}

STORY(a_crash_during_a_flood_of_events_is_still_found)
{
    start_with(c, 10, small_queues);
    crash(c, n3);
    for (int i = 0; i < 200; i++) {
        send_event(c, n1 | n2, i % 2 == 0 ? "even" : "odd", "payload");
        advance(c, ms(100));
    }
    expect_sees_within(c, seconds(10), except(n3), n3, DEAD);
    expect(c, times_told(c, everyone, HEARSAY_MEMBER_FAILED, except(n3)) == 0, "only the crashed one is declared dead");
}

static void few_packets(struct story *c, struct hearsay_options *options, unsigned number)
{
    small_queues(c, options, number);
    options->eager_packets_per_second = 199;
}

STORY(eager_copies_stop_at_their_rate)
{
    start_with(c, 10, few_packets);
    uint64_t before = host_of(c, n1)->traffic.packets_out;
    for (int i = 0; i < 1000; i++) {
        char name[24];
        (void)snprintf(name, sizeof name, "e%d", i);
        send_event(c, n1, name, "");
        advance(c, ms(5));
    }
    double rate = (double)(host_of(c, n1)->traffic.packets_out - before) / 5;
    expect(c, rate < 200 + 60, "eager packets and ticks together stay below 260 a second (it is %.0f)", rate);
}

static uint32_t bytes_per_second_between_sites(struct story *c)
{
    uint64_t before = story_world(c)->wire_bytes[0][1];
    advance(c, seconds(30));
    return (uint32_t)((story_world(c)->wire_bytes[0][1] - before) / 30);
}

/* Sweeps and surveys answer lost pings with more pings, which would keep this link full for ever. */
STORY(sites_with_a_narrow_link_come_to_rest_after_an_outage)
{
    static struct sites sites;
    sites = (struct sites){.count = 2, .list = {{"a", 0, 10}, {"b", 10, 10}}};
    start(c, 20);
    story_world(c)->options.sites = &sites;
    advance(c, seconds(15));
    uint32_t idle = bytes_per_second_between_sites(c);
    sites.routes[0][1].bytes_per_second = sites.routes[1][0].bytes_per_second = 15 * idle;

    partition(c, from_to(1, 10), from_to(11, 20));
    advance(c, seconds(30));
    mend(c);
    advance(c, seconds(90));

    uint32_t rate = bytes_per_second_between_sites(c);
    expect(c, rate < 2 * idle, "the link carries less than twice %u B/s, not %u", idle, rate);
    expect_converged_within(c, seconds(1));
}

STORY(a_brief_pause_on_an_idle_network_does_not_delay_the_next_failures)
{
    start(c, 32);
    advance(c, seconds(30));
    freeze(c, from_to(1, 8));
    advance(c, seconds(3));
    thaw(c, from_to(1, 8));
    advance(c, seconds(5));

    switch_off(c, from_to(1, 8));
    expect_sees_within(c, seconds(17), from_to(9, 32), from_to(1, 8), DEAD);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
