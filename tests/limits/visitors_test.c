/* SPDX-License-Identifier: MIT
 *
 * A limit of readiness: a node that has been alone waits for its first visitor, even if that has left before the two compared their stores.
 */
#include "lib/store_story.h"

constexpr unsigned VISITS = 24;

/* Each visitor joins a lone seed, writes a key after `stay`, and leaves at once. Returns the longest time that a seed is unready then. */
static span unready_after_visits(struct story *c, span stay)
{
    span longest = 0;
    for (unsigned visit = 0; visit < VISITS; visit++) {
        nodes seed = n(2 * visit + 1), visitor = n(2 * visit + 2);
        start_apart_with(c, 2, with_store);
        put_keys(c, seed, 0, 100, 8, 0);
        advance(c, seconds(20));

        join(c, visitor, seed);
        advance(c, stay);
        put_keys(c, visitor, 100, 1, 8, 0);
        leave(c, visitor);

        span unready = 0;
        for (unsigned i = 0; i < 120; i++) {
            advance(c, ms(100));
            unready += is_ready(c, seed) ? 0 : ms(100);
        }
        expect(c, is_ready(c, seed), "the seed is ready after 12 s");
        longest = unready > longest ? unready : longest;
    }
    return longest;
}

/* The seed cannot tell whether it has met a newcomer, or a member of a cluster whose keys it lacks. In its first 10 s in company, it waits
 * for every peer that may have unknown entries (is_comparison_pending in replication/completeness.c). */
STORY(a_lone_seed_can_be_unready_for_seconds_if_its_first_visitor_leaves_at_once)
{
    expect(c, unready_after_visits(c, ms(20)) > seconds(5), "a seed is unready for over 5 s");
}

STORY(a_lone_seed_stays_ready_if_its_visitor_stays_for_two_seconds)
{
    expect(c, unready_after_visits(c, seconds(2)) == 0, "all seeds stay ready");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
