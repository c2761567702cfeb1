/* SPDX-License-Identifier: MIT
 *
 * Limits of large events that follow from the rings. A split breaks those until the members beyond it are declared failed.
 */
#include "lib/story.h"

constexpr unsigned MEMBERS = 40;
constexpr unsigned SENDERS = 12;

/* Each member of the smaller side sends once. Returns how many deliveries on that side are missing after `time`. */
static unsigned missing_after_split(struct story *c, span time)
{
    nodes side = from_to(1, SENDERS);
    start_with(c, MEMBERS, nullptr);
    advance(c, seconds(70));

    cut(c, side, from_to(SENDERS + 1, MEMBERS));
    for (unsigned i = 1; i <= SENDERS; i++) {
        struct host *host = host_of(c, n(i));
        expect(c, hearsay_send_large_event(host->node, host_now(host), "large", "payload", 7) == HEARSAY_OK, "it sends");
        host_drain(host);
    }

    advance(c, time);
    return SENDERS * SENDERS - times_told(c, side, HEARSAY_LARGE_EVENT, nobody);
}

/* A member whose predecessors all lie beyond the split hears of an event only from the random rounds, which leave it to the rings for
 * RINGS_LEAD_US (replication/large/large_events.c), or from a comparison of positions. */
STORY(large_events_can_be_late_on_their_own_side_of_a_fresh_split)
{
    expect(c, missing_after_split(c, ms(500)) > 0, "some member still lacks an event after half a second");
}

STORY(large_events_reach_their_own_side_of_a_split_in_the_end)
{
    expect(c, missing_after_split(c, seconds(20)) == 0, "all have each event");
}

static uint64_t connections_of(struct story *c, unsigned members)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= members; i++) {
        sum += host_of(c, n(i))->traffic.streams_out;
    }
    return sum;
}

/* A member hears of an event from two predecessors at once. It dials the first, but gets the event on its open line to the second. Then it
 * closes the new line, which has not answered (is_worth_keeping in replication/large/fetch.c), and dials again for the next event. */
STORY(a_steady_stream_opens_connections_that_carry_nothing)
{
    constexpr unsigned members = 8;
    constexpr unsigned events = 200;
    start_with(c, members, nullptr);
    latency(c, ms(1), ms(1) / 10); /* with more jitter, the first one soon wins, and its line stays open too */
    advance(c, seconds(70));

    uint64_t before = connections_of(c, members);
    for (unsigned i = 0; i < members * events; i++) {
        struct host *host = host_of(c, n(1 + i / events));
        expect(c, hearsay_send_large_event(host->node, host_now(host), "large", &i, sizeof i) == HEARSAY_OK, "it sends");
        host_drain(host);
        advance(c, ms(10));
    }

    advance(c, seconds(1));
    expect(c, times_told(c, from_to(1, members), HEARSAY_LARGE_EVENT, nobody) == members * members * events, "all have each event");
    expect(c, connections_of(c, members) - before > members * events / 4, "at least every fourth event costs a connection");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
