/* SPDX-License-Identifier: MIT
 *
 * Writes under load: in small clusters, in bursts, beside slow and silent members, and after a restart.
 */
#include "../lib/story.h"

#include "core/base/bytes.h"
#include "sim/world/pipe.h"

#include <inttypes.h>
#include <stdio.h>

#define ENTRY_BYTES UINT64_C(130) /* of one of our keys with its value, on the wire */

static void with_store(struct story *, struct hearsay_options *o, unsigned)
{
    o->store = 1;
}

static void with_disk(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = 1;
}

static void start_store(struct story *c, unsigned count, amend_options *amend)
{
    start_with(c, count, amend);
    for (unsigned i = 1; i <= count; i++) {
        host_of(c, n(i))->is_disk_sound = true;
    }
    advance(c, seconds(15));
}

static void write_keys(struct story *c, nodes who, unsigned first, unsigned count)
{
    struct host *host = host_of(c, who);
    for (unsigned i = first; i < first + count; i++) {
        char key[16], value[101];
        (void)snprintf(key, sizeof key, "key/%06u", i);
        (void)snprintf(value, sizeof value, "%0100u", i);
        hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string(key), bytes_of_string(value), 0, 1, NULL);
        expect(c, err == HEARSAY_OK, "write %u is taken: %s", i, hearsay_err_text(err));
    }
    host_drain(host);
}

static struct hearsay_store_stats store_of(struct story *c, nodes who)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(host_of(c, who)->node, &stats);
    return stats;
}

static void expect_entries_within(struct story *c, span time, nodes who, uint64_t count)
{
    span until = time_of(c) + time;
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        while ((who & n(i)) != 0 && store_of(c, n(i)).entries < count && time_of(c) < until) {
            advance(c, ms(1));
        }
        uint64_t entries = (who & n(i)) != 0 ? store_of(c, n(i)).entries : count;
        expect(c, entries == count, "n%u has %" PRIu64 " entries within %.3f s, not %" PRIu64, i, count, (double)time / 1e6, entries);
    }
}

static uint64_t bytes_sent(struct story *c, nodes who)
{
    uint64_t bytes = 0;
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        const struct host_traffic *t = &host_of(c, n(i))->traffic;
        bytes += (who & n(i)) != 0 ? t->packet_bytes_out + t->stream_bytes_out : 0;
    }
    return bytes;
}

/* The cluster grows from one size to the next. */
static void grow_to(struct story *c, unsigned count, amend_options *amend)
{
    unsigned before = story_world(c)->host_count;
    start_apart_with(c, count - before, amend);
    join(c, from_to(before + 1, count), n1);
    expect_converged_within(c, seconds(10));
    advance(c, seconds(30));
}

/* ---- single writes ---- */

STORY(every_write_reaches_a_small_cluster_within_30_ms)
{
    static const unsigned sizes[] = {2, 3, 4, 5, 6, 9, 20, 32};
    unsigned written = 0;
    start_store(c, 1, with_store);
    for (unsigned s = 0; s < sizeof sizes / sizeof *sizes; s++) {
        grow_to(c, sizes[s], with_store);
        for (unsigned i = 0; i < 40; i++) {
            write_keys(c, n(1 + i % sizes[s]), written++, 1);
            expect_entries_within(c, ms(30), everyone, written);
        }
    }
}

/* Our values are mostly zeros, so compression would hide needless copies. */
static void with_plain_packets(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->compression = 0;
}

STORY(rounds_do_not_resend_what_the_partner_has)
{
    start_store(c, 12, with_plain_packets);
    uint64_t before = 0;
    for (unsigned i = 0; i < 2000; i++) {
        before = i == 1500 ? bytes_sent(c, everyone) : before;
        write_keys(c, n(1 + i % 12), i, 1);
        advance(c, ms(10));
    }

    uint64_t copies = (bytes_sent(c, everyone) - before) / (ENTRY_BYTES * 500 * 12);
    expect(c, copies < 5, "a node sends less than five times the entries, not %" PRIu64 " times", copies);
}

STORY(the_next_round_brings_a_lost_write_also_at_400_writes_a_second)
{
    start_store(c, 2, with_store);
    for (unsigned written = 0; written < 5000;) {
        uint64_t before = bytes_sent(c, n1);
        cut(c, n1, n2);
        write_keys(c, n1, written++, 1);
        while (bytes_sent(c, n1) == before) { /* a longer cut could take the next round too */
            advance(c, 1);
        }
        mend(c);

        for (unsigned i = 0; i < 110; i++, written += 4) {
            write_keys(c, n1, written, 4);
            advance(c, ms(10));
        }
        expect_entries_within(c, ms(30), n2, written);
    }
}

STORY(a_node_that_restarts_with_its_disk_has_a_missed_write_within_a_round)
{
    start_store(c, 3, with_disk);
    write_keys(c, n1, 0, 10);
    advance(c, seconds(10));
    crash(c, n3);
    write_keys(c, n1, 10, 1);
    advance(c, seconds(20));

    restart(c, n3);
    join(c, n3, n1);
    expect_entries_within(c, seconds(1.5), n3, 11);
}

/* ---- bursts ---- */

STORY(a_burst_reaches_everybody_within_100_ms_and_for_five_times_its_bytes)
{
    static const unsigned sizes[] = {2, 3, 5, 20, 40};
    unsigned written = 0;
    start_store(c, 1, with_store);
    write_keys(c, n1, 0, written += 1000);
    for (unsigned s = 0; s < sizeof sizes / sizeof *sizes; s++) {
        grow_to(c, sizes[s], with_store);
        uint64_t before = bytes_sent(c, everyone);
        write_keys(c, n2, written, 1000);
        expect_entries_within(c, ms(100), everyone, written += 1000);

        advance(c, seconds(20));
        uint64_t copies = (bytes_sent(c, everyone) - before) / (ENTRY_BYTES * 1000 * sizes[s]);
        expect(c, copies < 5, "one of %u nodes sends less than five times the entries, not %" PRIu64 " times", sizes[s], copies);
    }
}

STORY(a_steady_flood_of_writes_leaves_none_behind)
{
    start_store(c, 8, with_store);
    for (unsigned i = 0; i < 3000; i++) {
        write_keys(c, n(1 + i % 8), 3 * i, 3);
        advance(c, ms(1));
    }
    expect_entries_within(c, ms(100), everyone, 9000);
}

static void write_beside_silent(struct story *c, nodes writer, nodes silent)
{
    unsigned before = (unsigned)store_of(c, writer).entries;
    freeze(c, silent);
    write_keys(c, writer, before, 1000);
    expect_entries_within(c, ms(100), except(silent), before + 1000);

    thaw(c, silent);
    expect_entries_within(c, seconds(20), everyone, before + 1000);
    advance(c, seconds(10));
}

/* A round that overtakes the feeds moves some of the writes into datagrams, which do not pass over a silent successor. */
static void with_rare_rounds(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_interval_ms = 3600000;
}

STORY(whichever_member_is_silent_the_others_get_a_burst_at_once)
{
    start_store(c, 3, with_rare_rounds);
    for (unsigned size = 4; size <= 5; size++) {
        grow_to(c, size, with_rare_rounds);
        for (unsigned writer = 1; writer <= size; writer++) {
            for (unsigned step = 1; step < size; step++) {
                write_beside_silent(c, n(writer), n(1 + (writer - 1 + step) % size));
            }
        }
    }
}

STORY(a_burst_of_values_that_no_datagram_holds_arrives_at_once)
{
    static const uint8_t value[2000];
    start_store(c, 5, with_store);
    struct host *host = host_of(c, n1);
    for (unsigned i = 0; i < 1000; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "key/%06u", i);
        hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string(key), bytes_of(value, sizeof value), 0, 1, NULL);
        expect(c, err == HEARSAY_OK, "write %u is taken: %s", i, hearsay_err_text(err));
    }
    host_drain(host);
    expect_entries_within(c, ms(100), everyone, 1000);
}

static void without_store_on_n2_and_n3(struct story *, struct hearsay_options *o, unsigned number)
{
    o->store = number != 2 && number != 3;
}

STORY(a_burst_passes_over_members_without_a_store)
{
    start_store(c, 6, without_store_on_n2_and_n3);
    write_keys(c, n1, 0, 1000);
    expect_entries_within(c, ms(100), except(n2 | n3), 1000);
}

STORY(a_slow_disk_delays_only_its_own_node_and_keeps_room_for_its_own_writes)
{
    start_store(c, 3, with_disk);
    host_of(c, n2)->disk_delay_us = (uint32_t)seconds(5);
    for (unsigned i = 0; i < 70; i++) {
        write_keys(c, n1, 1000 * i, 1000);
        advance(c, ms(10));
    }
    expect_entries_within(c, ms(200), n1 | n3, 70000);

    write_keys(c, n2, 70000, 1);
    expect(c, hearsay_store_completeness(host_of(c, n2)->node) == HEARSAY_STORE_COMPLETE, "n2 has refused no entry");
    host_of(c, n2)->disk_delay_us = 0;
    expect_entries_within(c, seconds(30), everyone, 70001);
}

STORY(without_tcp_datagrams_carry_what_they_can)
{
    start_store(c, 2, with_store);
    network_bar(host_of(c, n1), host_of(c, n2), BARRIER_REFUSAL);
    write_keys(c, n1, 0, 1000);
    advance(c, ms(100));

    write_keys(c, n1, 1000, 100);
    struct hearsay_entry entry;
    advance(c, ms(10));
    expect(c, hearsay_get(host_of(c, n2)->node, bytes_of_string("key/001050"), &entry), "a later write does not wait for the stream");
    mend(c);
    expect_entries_within(c, seconds(2), n2, 1100);
}

static void with_slow_repair(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->repair_bytes_per_second = 100000;
}

STORY(a_burst_keeps_the_pace_of_repair)
{
    start_store(c, 3, with_slow_repair);
    uint64_t before = host_of(c, n1)->traffic.stream_bytes_out;
    write_keys(c, n1, 0, 5000);
    advance(c, seconds(3));

    uint64_t bytes = host_of(c, n1)->traffic.stream_bytes_out - before;
    expect(c, bytes > 250000 && bytes < 350000, "n1 streams about 300 kB in 3 s, not %" PRIu64 " bytes", bytes);
    expect_entries_within(c, seconds(60), everyone, 5000);
    expect_never_told(c, everyone, HEARSAY_MEMBER_SUSPECT, nobody);
}

STORY(a_slow_pace_of_repair_does_not_delay_the_writes_after_a_burst)
{
    start_store(c, 3, with_slow_repair);
    write_keys(c, n1, 0, 5000);
    advance(c, ms(300));

    for (unsigned i = 1; i <= 20; i++) {
        char last[16];
        struct hearsay_entry entry;
        write_keys(c, n1, 5000 * i, 50);
        advance(c, ms(30));
        (void)snprintf(last, sizeof last, "key/%06u", 5000 * i + 49);
        expect(c, hearsay_get(host_of(c, n2)->node, bytes_of_string(last), &entry), "n2 has batch %u within 30 ms", i);
    }
}

static void with_two_sites(struct story *c, struct hearsay_options *o, unsigned number)
{
    static struct hearsay_tag tag;
    with_store(c, o, number);
    tag = (struct hearsay_tag){"zone", number <= 10 ? "a" : "b"};
    o->site_tag = "zone";
    o->tags = &tag;
    o->tag_count = 1;
}

static unsigned streams_between_sites(struct story *c)
{
    unsigned count = 0;
    for (unsigned i = 1; i <= 10; i++) {
        for (const struct pipe_end *end = host_of(c, n(i))->ends; end != NULL; end = end->next) {
            const struct host *other = end->pipe->ends[end == &end->pipe->ends[0]].host;
            count += other != NULL && other->number >= host_of(c, n(11))->number;
        }
    }
    return count;
}

STORY(a_burst_enters_a_site_on_few_streams)
{
    start_store(c, 20, with_two_sites);
    unsigned watches = streams_between_sites(c);
    write_keys(c, n1, 0, 1000);
    expect_entries_within(c, ms(100), everyone, 1000);

    unsigned streams = streams_between_sites(c) - watches;
    expect(c, streams >= 2 && streams <= 6, "two or three streams lead to each site, not %u in all", streams);
}

static void with_n3_like_an_older_member(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->rings = number != 3;
}

/* The first datagram of a burst can come alone. It is then passed on as single writes are: beside such a member at random, which now and
 * then leaves a node to repair, which sees writes after about 10 s. */
STORY(beside_a_member_without_feeds_a_burst_still_reaches_the_others_at_once)
{
    start_store(c, 6, with_n3_like_an_older_member);
    write_keys(c, n1, 0, 1000);
    advance(c, ms(100));

    enum { KEYS_IN_A_DATAGRAM = 11 };
    for (unsigned i = KEYS_IN_A_DATAGRAM; i < 1000; i++) {
        char key[16];
        struct hearsay_entry entry;
        (void)snprintf(key, sizeof key, "key/%06u", i);
        for (unsigned k = 2; k <= 6; k++) {
            expect(c, hearsay_get(host_of(c, n(k))->node, bytes_of_string(key), &entry), "n%u has %s within 100 ms", k, key);
        }
    }
    expect_entries_within(c, seconds(12), everyone, 1000);
}

/* A feed needs one and a half round trips before its first entry arrives, and the goodbye needs half of one. */
STORY(a_node_that_leaves_after_a_burst_hands_it_to_distant_peers)
{
    start_store(c, 5, with_store);
    latency(c, ms(250), 0);
    write_keys(c, n1, 0, 4000); /* more than datagrams carry */
    leave(c, n1);
    expect_entries_within(c, seconds(10), except(n1), 4000);
}

STORY(a_burst_sets_out_before_its_feeds_connect)
{
    start_store(c, 5, with_store);
    latency(c, ms(250), 0);
    write_keys(c, n1, 0, 400);
    advance(c, ms(100));
    write_keys(c, n1, 400, 400);
    advance(c, ms(50));
    crash(c, n1);
    expect_entries_within(c, seconds(10), except(n1), 800);
}

/* ---- repair of many writes ---- */

static void ask_for_repair_as_soon_as_possible(struct story *c, nodes who, const char *peer)
{
    struct host *host = host_of(c, who);
    uint32_t ticket;
    for (span until = time_of(c) + seconds(10); hearsay_repair(host->node, host_now(host), peer, &ticket) != HEARSAY_OK;) {
        expect(c, time_of(c) < until, "a repair with %s can begin within 10 s", peer);
        advance(c, ms(0.1));
    }
    host_drain(host);
}

static void break_repairs(struct story *c, nodes asker, nodes victim)
{
    for (unsigned times = 1; times <= 8; times++) {
        crash(c, victim);
        write_keys(c, asker, 0, 3000);
        advance(c, seconds(20));

        restart(c, victim);
        join(c, victim, asker);
        ask_for_repair_as_soon_as_possible(c, asker, host_of(c, victim)->name);
        advance(c, ms(6 + 2 * times));
        crash(c, victim);
        restart(c, victim);
        join(c, victim, asker);

        advance(c, seconds(60));
        expect(c, times_told(c, asker, HEARSAY_REPAIR_DONE, nobody) == times, "repair %u has ended", times);
    }
}

/* Its last questions may be few, and still too large for a datagram. Only the leader of a repair asks, so each node has its turn. */
STORY(a_repair_ends_whenever_its_stream_breaks)
{
    start_store(c, 2, with_disk);
    write_keys(c, n2, 0, 3000);
    advance(c, seconds(10));
    break_repairs(c, n1, n2);
    break_repairs(c, n2, n1);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
