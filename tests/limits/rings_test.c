/* SPDX-License-Identifier: MIT
 *
 * A limit of large events: they take the rings, which a split breaks until the members beyond it are declared failed.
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

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
