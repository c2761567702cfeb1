/* SPDX-License-Identifier: MIT
 *
 * When a node asks for a value, whom it asks, and for how much at once. Each story fails without one rule of fetch.c.
 */
#include "../lib/story.h"

#include "core/base/bytes.h"

#include <stdio.h>

#define FAST 12500000      /* bytes per second: 100 Mbit/s */
#define SLOW 75000         /* 600 kbit/s */
#define REPAIR_RATE 100000 /* bytes per second */
#define MEDIUM 15000       /* bytes of a value that a feed may carry */
#define LARGE 20000        /* and of one that is always fetched */

static uint8_t content[1 << 20];

static void with_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->store = 1;
}

static void start_on(struct story *c, unsigned count, amend_options *amend, span round_trip, uint32_t bytes_per_second)
{
    start_with(c, count, amend);
    latency(c, round_trip / 2, 0);
    story_world(c)->options.link.bytes_per_second = bytes_per_second;
    advance(c, seconds(20));
}

static struct hearsay_bytes key_of(unsigned number, char text[16])
{
    (void)snprintf(text, 16, "key/%u", number);
    return bytes_of_string(text);
}

static void write_values(struct story *c, nodes who, unsigned first, unsigned count, size_t size)
{
    struct host *host = host_of(c, who);
    for (unsigned i = first; i < first + count; i++) {
        hearsay_err err = hearsay_put(host->node, host_now(host), key_of(i, (char[16]){0}), bytes_of(content, size), 0, 1, NULL);
        expect(c, err == HEARSAY_OK, "it writes");
    }
    host_drain(host);
}

static unsigned values_at(struct story *c, nodes who, unsigned first, unsigned count)
{
    unsigned found = 0;
    for (unsigned i = first; i < first + count; i++) {
        found += hearsay_get(host_of(c, who)->node, key_of(i, (char[16]){0}), &(struct hearsay_entry){0});
    }
    return found;
}

static void expect_values_within(struct story *c, span time, nodes who, unsigned first, unsigned count)
{
    span until = time_of(c) + time;
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        for (; (who & n(i)) != 0 && values_at(c, n(i), first, count) < count; advance(c, time / 100)) {
            expect(c, time_of(c) < until, "n%u has %u values from key/%u on within %.2f s", i, count, first, (double)time / 1e6);
        }
    }
}

static double bytes_sent_by(struct story *c, nodes who)
{
    return (double)host_of(c, who)->traffic.stream_bytes_out;
}

/* ---- what is asked for ---- */

/* The burst takes so long that the rounds offer its values too. */
STORY(values_that_a_slow_feed_is_bringing_are_not_fetched_too)
{
    start_on(c, 2, with_store, ms(20), 4 * SLOW);
    write_values(c, n1, 0, 60, MEDIUM);
    expect_values_within(c, seconds(10), n2, 0, 60);
    advance(c, seconds(10));

    double copies = bytes_sent_by(c, n1) / (60 * MEDIUM);
    expect(c, copies < 1.2, "each value travels once, not %.2f times", copies);
}

static void with_disk_at_n2(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = number == 2;
}

/* At most 64 MiB may wait for the disk. */
STORY(a_node_fetches_no_more_than_its_slow_disk_can_take)
{
    start_on(c, 2, with_disk_at_n2, ms(1), 0);
    story_world(c)->options.segment_bytes = 65536;
    host_of(c, n2)->is_disk_sound = true;
    host_of(c, n2)->disk_delay_us = 1000000;

    write_values(c, n1, 0, 70, sizeof content);
    expect_values_within(c, seconds(15), n2, 0, 70);
    expect(c, counters_of(c, n2)->drop_store_full == 0, "it drops nothing that it has fetched");
}

/* ---- repair ---- */

static void with_slow_repair_at_n1(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    if (number == 1) {
        o->repair_bytes_per_second = REPAIR_RATE;
    }
}

/* Of two nodes, only the writer has these values, and they are too old for gossip. */
static void start_repair(struct story *c, nodes writer, unsigned count)
{
    start_on(c, 2, with_slow_repair_at_n1, ms(1), FAST);
    write_values(c, writer, 1000, 500, 1); /* an empty node would get a whole copy instead */
    advance(c, seconds(20));

    cut(c, n1, n2);
    write_values(c, writer, 0, count, (size_t)2 * LARGE);
    advance(c, seconds(120));
    mend(c);

    for (span until = time_of(c) + seconds(90); values_at(c, (n1 | n2) & except(writer), 0, count) == 0; advance(c, ms(50))) {
        expect(c, time_of(c) < until, "repair begins");
    }
}

STORY(a_fresh_value_does_not_wait_while_its_writer_refuses_repair)
{
    start_repair(c, n1, 50);
    for (unsigned i = 50; i < 60; i++) {
        advance(c, ms(730));
        write_values(c, n1, i, 1, LARGE);
        expect_values_within(c, ms(50), n2, i, 1);
    }
    expect(c, values_at(c, n2, 0, 50) < 50, "repair was under way all the time");
}

STORY(a_node_fetches_old_values_no_faster_than_its_limit_for_repair)
{
    start_repair(c, n2, 50);
    for (unsigned second = 0; second < 15; second++) {
        double before = bytes_sent_by(c, n2);
        advance(c, seconds(1));

        double fetched = bytes_sent_by(c, n2) - before;
        expect(c, fetched < 2 * REPAIR_RATE, "it keeps near its limit, but fetches %.0f bytes in one second", fetched);
    }
    expect_values_within(c, seconds(10), n1, 0, 50);
}

/* ---- who is asked ---- */

STORY(two_stalled_holders_are_not_asked_in_turn_again_and_again)
{
    start_on(c, 3, with_store, ms(1), FAST);
    freeze(c, n3);
    write_values(c, n1, 0, 1, MEDIUM);
    advance(c, ms(900)); /* too short for a suspicion, after which the holders would hang up on n3 */

    double before = bytes_sent_by(c, n1) + bytes_sent_by(c, n2);
    freeze(c, n1 | n2);
    thaw(c, n3);
    advance(c, seconds(4));
    thaw(c, n1 | n2);
    expect_values_within(c, ms(100), n3, 0, 1);
    advance(c, seconds(1));

    double copies = (bytes_sent_by(c, n1) + bytes_sent_by(c, n2) - before) / MEDIUM;
    expect(c, copies < 2.5, "each holder sends at most one copy, but together they send %.1f", copies);
}

/* Only n1 can connect to the writers, so nobody relays the value of n6. */
STORY(four_long_transfers_make_room_for_a_fifth_writer)
{
    start_on(c, 6, with_store, ms(20), SLOW);
    for (unsigned from = 2; from <= 6; from++) {
        for (unsigned to = 1; to <= 6; to++) {
            network_bar(host_of(c, n(from)), host_of(c, n(to)), BARRIER_REFUSAL);
        }
    }

    for (unsigned writer = 2; writer <= 5; writer++) {
        write_values(c, n(writer), 100 * writer, 100, LARGE);
    }
    advance(c, seconds(5));

    write_values(c, n6, 0, 1, LARGE);
    expect_values_within(c, seconds(8), n1, 0, 1);
}

/* The writer's link carries one copy of the stream, but not two. */
STORY(readers_relieve_a_writer_instead_of_queueing_at_it)
{
    start_on(c, 3, with_store, ms(10), FAST / 10);

    unsigned missing = 0;
    for (unsigned i = 0; i < 100; i++) {
        write_values(c, n1, i, 1, 30000);
        advance(c, ms(36));
        missing += 2 * (i + 1) - values_at(c, n2, 0, i + 1) - values_at(c, n3, 0, i + 1);
    }

    double lag = missing / 200.0;
    expect(c, lag < 8, "a reader lags by few values on average, not by %.1f", lag);
}

/* The offer, the connection and the question take 250 ms. A refusal would add at least a round trip. */
STORY(a_writer_sends_a_medium_value_to_all_who_ask_at_once)
{
    start_on(c, 4, with_store, ms(100), FAST);
    write_values(c, n1, 0, 1, MEDIUM);
    expect_values_within(c, ms(300), everyone, 0, 1);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
