/* SPDX-License-Identifier: MIT
 *
 * Answers of repair are bounded. What does not fit into one answer still arrives in the same repair.
 */
#include "../lib/story.h"

#include <inttypes.h>
#include <stdio.h>

static void with_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->store = 1;
    o->store_secret[0] = 7;
}

static void put_values(struct story *c, nodes who, unsigned count, size_t size)
{
    static const uint8_t zeros[60000];
    struct host *host = host_of(c, who);
    for (unsigned i = 0; i < count; i++) {
        char text[32];
        struct hearsay_bytes key = {(const uint8_t *)text, (size_t)snprintf(text, sizeof text, "%s/%u", host->name, i)};
        expect(c, hearsay_put(host->node, host_now(host), key, (struct hearsay_bytes){zeros, size}, 0, 1, NULL) == HEARSAY_OK,
               "a put works");
        host_drain(host);
    }
}

static unsigned count_keys(struct story *c, nodes who)
{
    struct hearsay_bytes after = {0};
    struct hearsay_entry entry;
    unsigned count = 0;
    while (hearsay_next_entry(host_of(c, who)->node, (struct hearsay_bytes){0}, &after, &entry)) {
        count++;
    }
    return count;
}

static void meet_with(struct story *c, unsigned count, size_t size)
{
    start_apart_with(c, 2, with_store);
    put_values(c, n1, count, size);
    put_values(c, n2, count, size);
    advance(c, seconds(60));
    join(c, n2, n1);
    advance(c, seconds(20));
    const struct hearsay_counters *one = counters_of(c, n1), *other = counters_of(c, n2);
    expect(c, count_keys(c, n1) == 2 * count && count_keys(c, n2) == 2 * count, "both have all keys");
    expect(c, one->drop_answer_limit + other->drop_answer_limit == 0, "nothing was left out");
    bool is_fetched = size > 1400; /* further repairs begin while offered values are on their way */
    expect(c, is_fetched || one->repairs + other->repairs <= 3, "it took %" PRIu64 " repairs", one->repairs + other->repairs);
}

STORY(values_that_fill_a_datagram_each_arrive)
{
    meet_with(c, 300, 1000);
}

STORY(values_that_fill_a_stream_arrive)
{
    meet_with(c, 1000, 4000);
}

STORY(a_wide_difference_is_found)
{
    meet_with(c, 6000, 10);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
