/* SPDX-License-Identifier: MIT
 *
 * The shared store among several nodes: writes reach everybody in every mode; what gossip missed is found and moved, and nothing else;
 * deletes and expiry hold everywhere; who does not hold the store is left alone.
 */
#include "../lib/story.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- words about stores ---------------------------------------------------------------------------------------------------- */

static struct hearsay_bytes text(const char *s)
{
    return (struct hearsay_bytes){(const uint8_t *)s, strlen(s)};
}

static void with_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c;
    (void)number;
    o->store = 1;
    o->store_secret[0] = 7;
}

static unsigned index_of(nodes who)
{
    unsigned i = 0;
    while ((who >> i & 1) == 0) {
        i++;
    }
    return i;
}

static struct hearsay_node *at(struct story *c, nodes who)
{
    return host_of(c, who)->node;
}

static uint32_t put_ttl(struct story *c, nodes who, const char *key, struct hearsay_bytes value, uint64_t ttl_ms, uint32_t copies)
{
    struct host *host = host_of(c, who);
    uint32_t ticket = 0;
    hearsay_err err = hearsay_put(host->node, host_now(host), text(key), value, ttl_ms, copies, &ticket);
    expect(c, err == HEARSAY_OK, "n%u can put %s: %s", index_of(who) + 1, key, hearsay_err_text(err));
    host_drain(host);
    return ticket;
}

static void put(struct story *c, nodes who, const char *key, const char *value)
{
    (void)put_ttl(c, who, key, text(value), 0, 1);
}

static void put_many(struct story *c, nodes who, const char *prefix, unsigned count)
{
    char key[32], value[65];
    memset(value, 'v', sizeof value);
    for (unsigned i = 0; i < count; i++) {
        (void)snprintf(key, sizeof key, "%s/%08u", prefix, i);
        (void)snprintf(value, sizeof value, "%s %08u %043u", prefix, i, i * 7);
        put(c, who, key, value);
    }
}

static void erase(struct story *c, nodes who, const char *key)
{
    struct host *host = host_of(c, who);
    hearsay_err err = hearsay_delete(host->node, host_now(host), text(key), 1, NULL);
    expect(c, err == HEARSAY_OK, "n%u can delete %s: %s", index_of(who) + 1, key, hearsay_err_text(err));
    host_drain(host);
}

static bool has(struct story *c, nodes who, const char *key, const char *value)
{
    struct hearsay_entry entry;
    return hearsay_get(at(c, who), text(key), &entry) &&
           (value == NULL || (entry.value.size == strlen(value) && memcmp(entry.value.data, value, entry.value.size) == 0));
}

static bool all_have(struct story *c, unsigned first, unsigned last, const char *key, const char *value)
{
    for (unsigned i = first; i <= last; i++) {
        if (!has(c, n(i), key, value)) {
            return false;
        }
    }
    return true;
}

static span expect_all_have_within(struct story *c, span time, unsigned first, unsigned last, const char *key, const char *value)
{
    span began = time_of(c);
    while (!all_have(c, first, last, key, value) && time_of(c) - began < time) {
        advance(c, ms(1));
    }
    for (unsigned i = first; i <= last; i++) {
        expect(c, has(c, n(i), key, value), "n%u has %s within %.1f s", i, key, (double)time / 1e6);
    }
    return time_of(c) - began;
}

/* A hash over keys, values, versions and expiries, in order. */
static uint64_t content(struct story *c, nodes who)
{
    struct hearsay_bytes after = {NULL, 0}, all = {NULL, 0};
    struct hearsay_entry e;
    uint64_t h = 0xcbf29ce484222325u;
    while (hearsay_next_entry(at(c, who), all, &after, &e)) {
        for (size_t i = 0; i < e.key.size; i++) {
            h = (h ^ e.key.data[i]) * 0x100000001b3u;
        }
        for (size_t i = 0; i < e.value.size; i++) {
            h = (h ^ e.value.data[i]) * 0x100000001b3u;
        }
        h = ((h ^ e.version.hlc) * 0x100000001b3u ^ e.version.origin) * 0x100000001b3u ^ e.expires_hlc;
    }
    return h;
}

static struct hearsay_store_stats store_of(struct story *c, nodes who)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(at(c, who), &stats);
    return stats;
}

static bool are_equal(struct story *c, unsigned first, unsigned last)
{
    for (unsigned i = first + 1; i <= last; i++) {
        struct hearsay_store_stats a = store_of(c, n(first)), b = store_of(c, n(i));
        if (a.entries != b.entries || a.tombstones != b.tombstones || content(c, n(first)) != content(c, n(i))) {
            return false;
        }
    }
    return true;
}

static span expect_equal_within(struct story *c, span time, unsigned first, unsigned last)
{
    span began = time_of(c);
    while (!are_equal(c, first, last) && time_of(c) - began < time) {
        advance(c, ms(100));
    }
    for (unsigned i = first; i <= last; i++) {
        struct hearsay_store_stats s = store_of(c, n(i));
        expect(c, content(c, n(i)) == content(c, n(first)), "n%u holds what n%u holds (%" PRIu64 " and %" PRIu64 " entries) within %.1f s", i,
               first, s.entries, store_of(c, n(first)).entries, (double)time / 1e6);
    }
    return time_of(c) - began;
}

static uint64_t sum_of(struct story *c, unsigned first, unsigned last, size_t offset)
{
    uint64_t sum = 0;
    for (unsigned i = first; i <= last; i++) {
        uint64_t value;
        memcpy(&value, (const char *)counters_of(c, n(i)) + offset, sizeof value);
        sum += value;
    }
    return sum;
}
#define SUM(c, first, last, counter) sum_of(c, first, last, offsetof(struct hearsay_counters, counter))

/* Everybody has met everybody as a holder of the store, and is at the same epoch. */
static void settle(struct story *c, unsigned first, unsigned last)
{
    span began = time_of(c);
    bool is_done = false;
    while (!is_done && time_of(c) - began < seconds(60)) {
        is_done = true;
        for (unsigned i = first; i <= last; i++) {
            struct hearsay_store_peer peer;
            unsigned up = 0;
            for (size_t position = 0; hearsay_next_store_peer(at(c, n(i)), &position, &peer);) {
                up += peer.is_up;
            }
            is_done = is_done && up == last - first;
        }
        advance(c, ms(100));
    }
    expect(c, is_done, "all holders of the store know each other within a minute");
}

/* ---- gossip ------------------------------------------------------------------------------------------------------------------ */

STORY(a_write_reaches_everybody_within_a_few_milliseconds)
{
    start_with(c, 20, with_store);
    settle(c, 1, 20);
    put(c, n3, "motto", "reliable knowledge from unreliable rumours");
    advance(c, ms(20));
    unsigned count = 0;
    for (unsigned i = 1; i <= 20; i++) {
        count += has(c, n(i), "motto", NULL);
    }
    expect(c, count == 20, "eager copies reach all at once, not only %u of 20", count);
    (void)expect_all_have_within(c, seconds(1), 1, 20, "motto", "reliable knowledge from unreliable rumours");
    advance(c, seconds(6));
    expect_equal_within(c, seconds(1), 1, 20);
    expect(c, SUM(c, 1, 20, repairs) == 0, "nothing had to be repaired, but %" PRIu64 " repairs began", SUM(c, 1, 20, repairs));
}

static void rounds_only(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->eager = 0;
    o->store_mode = 1 + (uint32_t)(story_seed(c) % 3);
}

STORY(rounds_alone_reach_everybody_in_every_mode)
{
    start_with(c, 20, rounds_only);
    settle(c, 1, 20);
    for (uint32_t mode = HEARSAY_PUSH; mode <= HEARSAY_PUSH_PULL; mode++) {
        char key[16];
        (void)snprintf(key, sizeof key, "mode %u", mode);
        for (unsigned i = 1; i <= 20; i++) { /* switched while running */
            hearsay_err err = hearsay_store_tune(at(c, n(i)), host_now(host_of(c, n(i))), (enum hearsay_store_mode)mode, 3, 500);
            expect(c, err == HEARSAY_OK, "the mode can be switched: %s", hearsay_err_text(err));
            host_drain(host_of(c, n(i)));
        }
        put(c, n5, key, "x");
        (void)expect_all_have_within(c, seconds(8), 1, 20, key, "x");
        advance(c, seconds(2));
    }
    advance(c, seconds(8));
    expect_equal_within(c, seconds(1), 1, 20);
}

STORY(without_eager_copies_a_write_waits_for_a_round)
{
    start_with(c, 8, with_store);
    settle(c, 1, 8);
    for (unsigned i = 1; i <= 8; i++) {
        struct host *host = host_of(c, n(i));
        expect(c, hearsay_store_tune(host->node, host_now(host), HEARSAY_PULL, 1, 3600000) == HEARSAY_OK, "the rounds can be slowed");
        expect(c, hearsay_store_set_eager(host->node, host_now(host), false) == HEARSAY_OK, "eager copies can be switched off");
        host_drain(host);
    }
    put(c, n1, "slow", "x");
    send_event(c, n1, "deploy", "");
    expect_heard_within(c, ms(50), everyone, "deploy");
    advance(c, ms(300));
    unsigned holders = 0;
    for (unsigned i = 2; i <= 8; i++) {
        holders += has(c, n(i), "slow", NULL);
    }
    expect(c, holders <= 1, "hardly a round has passed, but %u others have the write", holders);
    expect(c, hearsay_store_set_eager(at(c, n1), host_now(host_of(c, n1)), true) == HEARSAY_OK, "eager copies can be switched on");
    put(c, n1, "fast", "x");
    advance(c, ms(20));
    holders = 0;
    for (unsigned i = 2; i <= 8; i++) {
        holders += has(c, n(i), "fast", NULL);
    }
    expect(c, holders >= 1 && holders <= 3, "n1 alone sends eager copies, to its successors, but %u others have the write", holders);
}

static void with_cassandras_rounds_only(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    hearsay_options_cassandra(o);
    o->probe_interval_ms = 0;           /* so that the store's are the only packets */
    o->push_pull_interval_ms = 3600000; /* the exchange after a join still repairs a missed greeting */
}

STORY(cassandras_rounds_meet_whom_one_joined_through_more_often_than_others)
{
    uint64_t before[8], most = 0;
    start_with(c, 8, with_cassandras_rounds_only);
    advance(c, seconds(30));
    for (unsigned i = 0; i < 8; i++) {
        before[i] = host_of(c, n(i + 1))->traffic.packets_in;
    }
    advance(c, seconds(400));
    uint64_t seed = host_of(c, n1)->traffic.packets_in - before[0];
    for (unsigned i = 1; i < 8; i++) {
        uint64_t heard = host_of(c, n(i + 1))->traffic.packets_in - before[i];
        most = heard > most ? heard : most;
    }
    expect(c, seed * 10 > most * 13, "all joined through n1 and seek it: it heard %" PRIu64 " packets, somebody else up to %" PRIu64, seed, most);
}

STORY(equal_nodes_say_31_bytes_to_each_other_and_nobody_answers)
{
    start_with(c, 2, with_store);
    settle(c, 1, 2);
    put_many(c, n1, "k", 200);
    advance(c, seconds(40)); /* all is cold */
    expect_equal_within(c, seconds(1), 1, 2);
    uint64_t repairs = SUM(c, 1, 2, repairs), out = SUM(c, 1, 2, repair_bytes_out);
    advance(c, seconds(30));
    expect(c, SUM(c, 1, 2, repairs) == repairs && SUM(c, 1, 2, repair_bytes_out) == out, "no repair where nothing differs");
    struct hearsay_store_peer peer;
    size_t position = 0;
    expect(c, hearsay_next_store_peer(at(c, n1), &position, &peer) && peer.equal_epoch + 5 >= store_of(c, n1).root_epoch,
           "n1 saw lately that it is equal with n2");
}

/* ---- repair ------------------------------------------------------------------------------------------------------------------ */

/* Writes on their way are no damage: who compares, compares what is settled. */
STORY(ten_thousand_writes_a_second_look_like_no_damage)
{
    char prefix[8];
    start_with(c, 5, with_store);
    settle(c, 1, 5);
    for (unsigned i = 0; i < 500; i++) { /* five seconds */
        (void)snprintf(prefix, sizeof prefix, "%u", i % 500);
        put_many(c, n(1 + i % 5), prefix, 100);
        advance(c, ms(10));
    }
    advance(c, seconds(10));
    expect_equal_within(c, seconds(1), 1, 5);
    uint64_t needless = SUM(c, 1, 5, repairs_needless);
    /* Gossip may bring what a comparison was begun for. And a node does not ask for a key whose print begins like that of a fresh write,
     * so a few repairs may pass until the other side offers it. */
    expect(c, 2 * needless <= SUM(c, 1, 5, repairs), "most repairs had something to move, but %" PRIu64 " had not", needless);
}

STORY(one_lost_write_is_found_and_costs_little)
{
    start_with(c, 2, with_store);
    settle(c, 1, 2);
    put_many(c, n1, "base", 3000);
    advance(c, seconds(45));
    expect_equal_within(c, seconds(5), 1, 2);
    uint64_t before = SUM(c, 1, 2, repair_bytes_out), told = SUM(c, 1, 2, repair_entries_out);
    cut(c, n1, n2);
    put(c, n1, "base/00000007", "changed while n2 did not hear");
    advance(c, seconds(40)); /* it is no longer hot */
    mend(c);
    (void)expect_converged_within(c, seconds(60));
    expect_all_have_within(c, seconds(3), 1, 2, "base/00000007", "changed while n2 did not hear");
    advance(c, seconds(8));
    uint64_t bytes = SUM(c, 1, 2, repair_bytes_out) - before, moved = SUM(c, 1, 2, repair_entries_out) - told;
    expect(c, moved == 1, "the one entry was moved, not %" PRIu64, moved);
    expect(c, bytes <= 1100, "repair took at most 1,100 bytes, not %" PRIu64, bytes);
}

#define ENTRY_BYTES 98 /* allowed for an entry of put_many with a prefix of six letters, which takes 93: internals/store-wire.md */

/* What was sent by these nodes so far. */
struct sent {
    uint64_t repair_bytes, all_bytes, entries, taken;
};

static struct sent sent_by(struct story *c, unsigned first, unsigned last)
{
    struct sent s = {.repair_bytes = SUM(c, first, last, repair_bytes_out), .entries = SUM(c, first, last, repair_entries_out),
                     .taken = SUM(c, first, last, entries_received)};
    for (unsigned i = first; i <= last; i++) {
        s.all_bytes += host_of(c, n(i))->traffic.packet_bytes_out + host_of(c, n(i))->traffic.stream_bytes_out;
    }
    return s;
}

static struct sent sent_since(struct story *c, unsigned first, unsigned last, const struct sent *before)
{
    struct sent s = sent_by(c, first, last);
    return (struct sent){s.repair_bytes - before->repair_bytes, s.all_bytes - before->all_bytes, s.entries - before->entries,
                         s.taken - before->taken};
}

static void with_disk(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = 1;
}

/* Ten nodes in two halves, each of which writes; a disk of these may fail to write now and then. */
static void heal(struct story *c, unsigned each, bool has_disks)
{
    uint64_t lacking = 10 * (uint64_t)each;
    settle(c, 1, 10);
    put_many(c, n1, "common", 300);
    advance(c, seconds(30));
    expect_equal_within(c, seconds(5), 1, 10);
    partition(c, from_to(1, 5), from_to(6, 10));
    advance(c, seconds(40));
    put_many(c, n2, "left-2", each);
    put_many(c, n7, "right7", each);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(20), 1, 5);
    expect_equal_within(c, seconds(20), 6, 10);
    struct sent sent = sent_by(c, 1, 10);
    mend(c);
    (void)expect_converged_within(c, seconds(60)); /* membership heals in its own time */
    expect_equal_within(c, seconds(10), 1, 10);
    advance(c, seconds(5));
    sent = sent_since(c, 1, 10, &sent);
    double most = has_disks ? 1.3 : 1.2, told = (double)sent.entries / (double)lacking;
    expect(c, has_disks || sent.taken == lacking, "every node took what it lacked once: %" PRIu64 ", not %" PRIu64, lacking, sent.taken);
    expect(c, told <= most - 0.15, "no entry was sent twice: %" PRIu64 " of %" PRIu64 " that were lacking", sent.entries, lacking);
    expect(c, (double)sent.repair_bytes <= most * (double)(lacking * ENTRY_BYTES), "repair sent at most %.2f times what was lacking, not %.3f",
           most, (double)sent.repair_bytes / (double)(lacking * ENTRY_BYTES));
    expect(c, (double)sent.all_bytes <= (most + 0.1) * (double)(lacking * ENTRY_BYTES) + 200000, "nor did anything else: all in all %.3f times",
           (double)sent.all_bytes / (double)(lacking * ENTRY_BYTES));
}

STORY(after_a_partition_in_which_both_sides_wrote_all_are_equal_within_ten_seconds)
{
    start_with(c, 10, with_store);
    heal(c, 1500, false);
}

STORY(after_a_partition_slow_disks_make_nothing_move_twice)
{
    start_with(c, 10, with_disk);
    heal(c, 1500, true);
}

STORY(two_nodes_that_repair_each_other_move_what_differs_once)
{
    unsigned all = 8000, changed = 800;
    start_with(c, 2, with_disk);
    settle(c, 1, 2);
    put_many(c, n1, "common", all);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(20), 1, 2);
    cut(c, n1, n2);
    advance(c, seconds(40));
    put_many(c, n2, "common", changed);
    advance(c, seconds(60)); /* it is no longer hot */
    struct sent sent = sent_by(c, 1, 2);
    uint64_t before = SUM(c, 1, 2, drop_not_durable);
    mend(c);
    (void)expect_converged_within(c, seconds(60));
    expect_equal_within(c, seconds(10), 1, 2);
    advance(c, seconds(5));
    sent = sent_since(c, 1, 2, &sent);
    uint64_t moved = sent.entries * ENTRY_BYTES, named = sent.repair_bytes > moved ? sent.repair_bytes - moved : 0;
    uint64_t lost = SUM(c, 1, 2, drop_not_durable) - before;
    if (lost > 0) {
        return; /* a disk of these fails to write now and then: then all that it lost comes again */
    }
    expect(c, sent.entries <= changed + changed / 10, "what differed was moved once: %" PRIu64 " of %u", sent.entries, changed);
    expect(c, named <= (uint64_t)changed * 180, "to name it took at most 180 bytes for each, not %" PRIu64, named / changed);
}

static void with_slow_first(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_interval_ms = number == 1 ? 700 : o->store_interval_ms; /* it seals its epochs later */
}

STORY(equal_stores_whose_trees_are_of_different_epochs_move_nothing)
{
    start_with(c, 2, with_slow_first);
    settle(c, 1, 2);
    for (unsigned round = 0; round < 4; round++) { /* new keys and new versions, in a small store and in a deep tree */
        put_many(c, n1, "common", round < 2 ? 1 : 300);
        expect_equal_within(c, seconds(20), 1, 2);
        uint64_t before = SUM(c, 1, 2, repair_entries_out);
        for (unsigned i = 0; i < 24; i++) {
            struct host *host = host_of(c, n(1 + i % 2));
            hearsay_err err = hearsay_repair(host->node, host_now(host), NULL, NULL);
            expect(c, err == HEARSAY_OK || err == HEARSAY_ERR_BUSY, "it can ask for a repair: %s", hearsay_err_text(err));
            host_drain(host);
            advance(c, ms(300));
        }
        uint64_t moved = SUM(c, 1, 2, repair_entries_out) - before;
        expect(c, moved == 0, "in round %u nothing was moved, not %" PRIu64, round, moved);
    }
}

STORY(a_newcomer_with_an_empty_store_is_filled)
{
    start_with(c, 3, with_store);
    settle(c, 1, 3);
    put_many(c, n1, "k", 5000);
    advance(c, seconds(45));
    expect_equal_within(c, seconds(5), 1, 3);
    uint64_t told = SUM(c, 1, 3, repair_entries_out);
    start_apart_with(c, 1, with_store);
    join(c, n4, n1);
    (void)expect_joined_within(c, seconds(10), n4);
    expect_equal_within(c, seconds(15), 1, 4);
    told = SUM(c, 1, 4, repair_entries_out) - told;
    expect(c, told < 5500, "it was sent once: %" PRIu64 " entries", told);
    expect(c, SUM(c, 1, 4, suspicions) == 0, "nobody was suspected because of it");
}

STORY(a_newcomer_has_a_small_store_at_once)
{
    start_with(c, 5, with_store);
    settle(c, 1, 5);
    put_many(c, n1, "k", 1);
    advance(c, seconds(story_seed(c) % 2 == 0 ? 30 : 1));
    start_apart_with(c, 1, with_store);
    join(c, n6, n1);
    advance(c, ms(300));
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(host_of(c, n6)->node, &stats);
    expect(c, stats.entries == 1, "it has the entry");
}

static void with_patience(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->repair_bytes_per_second = 200000;
}

STORY(several_fill_a_newcomer_at_once_and_send_nothing_twice)
{
    unsigned all = 6000, who = 0;
    start_with(c, 4, with_store);
    settle(c, 1, 4);
    put_many(c, n1, "common", all);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(20), 1, 4);
    struct sent sent = sent_by(c, 1, 4);
    uint64_t before[5] = {0};
    for (unsigned i = 1; i <= 4; i++) {
        before[i] = counters_of(c, n(i))->repair_entries_out;
    }
    start_apart_with(c, 1, with_patience);
    join(c, n5, n1);
    (void)expect_joined_within(c, seconds(10), n5);
    expect_equal_within(c, seconds(20), 1, 5);
    sent = sent_since(c, 1, 4, &sent);
    for (unsigned i = 1; i <= 4; i++) {
        who += counters_of(c, n(i))->repair_entries_out - before[i] > all / 20;
    }
    expect(c, who >= 2, "more than one sent a share, not %u", who);
    expect(c, sent.entries <= all + all / 50, "nothing was sent twice: %" PRIu64 " entries, %u lacked", sent.entries, all);
}

/* Whoever asks for a repair at such a moment only gets to know more. */
STORY(a_newcomer_that_wishes_for_repair_is_told_what_moved_and_gets_nothing_twice)
{
    unsigned all = 6000;
    start_with(c, 3, with_store);
    settle(c, 1, 3);
    put_many(c, n1, "common", all);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(20), 1, 3);
    struct sent sent = sent_by(c, 1, 3);
    start_apart_with(c, 1, with_patience);
    join(c, n4, n1);
    (void)expect_joined_within(c, seconds(10), n4);
    struct host *host = host_of(c, n4);
    hearsay_err err = HEARSAY_ERR_UNKNOWN_MEMBER;
    for (int i = 0; i < 100 && err == HEARSAY_ERR_UNKNOWN_MEMBER; i++) { /* it does not know yet who holds the store */
        advance(c, ms(10));
        err = hearsay_repair(host->node, host_now(host), host_of(c, n2)->name, NULL);
    }
    expect(c, err == HEARSAY_OK, "n4 can ask for a repair: %s", hearsay_err_text(err));
    host_drain(host);
    expect_equal_within(c, seconds(60), 1, 4);
    sent = sent_since(c, 1, 3, &sent);
    expect(c, sent.entries <= all + all / 50, "nothing was sent twice: %" PRIu64 " entries, %u lacked", sent.entries, all);
}

STORY(a_stream_that_breaks_costs_only_what_was_under_way)
{
    start_with(c, 2, with_store);
    settle(c, 1, 2);
    put_many(c, n1, "k", 20000);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(5), 1, 2);
    start_apart_with(c, 1, with_store);
    join(c, n3, n1);
    (void)expect_joined_within(c, seconds(10), n3);
    for (int i = 0; i < 3; i++) { /* all its streams are reset again and again */
        advance(c, ms(150));
        cut(c, n3, n1 | n2);
        advance(c, ms(400));
        mend(c);
    }
    expect_equal_within(c, seconds(40), 1, 3);
}

STORY(lost_packets_do_not_stop_repair)
{
    start_with(c, 4, with_store);
    settle(c, 1, 4);
    put_many(c, n1, "base", 1000);
    advance(c, seconds(40));
    partition(c, n1 | n2, n3 | n4);
    put_many(c, n1, "left", 60);
    put_many(c, n3, "right", 60);
    advance(c, seconds(5));
    lose(c, 0.3);
    mend(c);
    expect_equal_within(c, seconds(30), 1, 4);

}

STORY(a_write_may_ask_for_as_many_copies_as_there_are_nodes)
{
    start_with(c, 30, with_store);
    settle(c, 1, 30);
    (void)put_ttl(c, n1, "everywhere", text("x"), 0, 30);
    (void)expect_told_within(c, seconds(5), n1, HEARSAY_PUT_DONE, nobody);
    for (unsigned i = 1; i <= 30; i++) {
        expect(c, has(c, n(i), "everywhere", "x"), "n%u has what all confirmed", i);
    }
}

/* ---- deletes and expiry --------------------------------------------------------------------------------------------------------- */

STORY(a_deleted_key_does_not_come_back_from_who_was_away)
{
    start_with(c, 5, with_store);
    settle(c, 1, 5);
    put(c, n1, "doomed", "soon gone");
    expect_all_have_within(c, seconds(3), 1, 5, "doomed", NULL);
    advance(c, seconds(20));
    freeze(c, n5);
    erase(c, n2, "doomed");
    advance(c, seconds(120));
    thaw(c, n5);
    advance(c, seconds(40));
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, !has(c, n(i), "doomed", NULL), "n%u does not show the deleted key", i);
    }
    expect_equal_within(c, seconds(5), 1, 5);
}

/* Little patience, so that a story need not last for days. */
static void with_short_memory(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->tombstone_grace_ms = 10000;
    o->forget_after_ms = 300000;
}

STORY(tombstones_are_forgotten_by_all_once_all_have_them)
{
    start_with(c, 5, with_short_memory);
    settle(c, 1, 5);
    put_many(c, n1, "a", 50);
    expect_all_have_within(c, seconds(3), 1, 5, "a/00000049", NULL);
    for (unsigned i = 0; i < 50; i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "a/%08u", i);
        erase(c, n(i % 5 + 1), key);
    }
    advance(c, seconds(10));
    expect(c, store_of(c, n3).tombstones == 50, "tombstones are kept at first");
    advance(c, seconds(240));
    expect_equal_within(c, seconds(1), 1, 5);
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, store_of(c, n(i)).tombstones == 0, "n%u has forgotten its tombstones", i);
    }
    put(c, n4, "a/00000007", "anew");
    expect_all_have_within(c, seconds(3), 1, 5, "a/00000007", "anew");
}

STORY(what_was_written_by_a_clock_a_day_ahead_reaches_all_once_that_is_right)
{
    start_with(c, 1, with_store);
    struct host *host = host_of(c, n1);
    hearsay_set_wall_clock(host->node, host_now(host), HOST_UNIX_MS + host_now(host) / 1000 + 86400000);
    put(c, n1, "first", "early");
    hearsay_set_wall_clock(host->node, host_now(host), HOST_UNIX_MS + host_now(host) / 1000);
    put(c, n1, "second", "right");
    advance(c, seconds(10));
    start_apart_with(c, 2, with_store);
    join(c, n2 | n3, n1);
    (void)expect_joined_within(c, seconds(10), n2 | n3);
    expect_all_have_within(c, seconds(20), 1, 3, "first", "early");
    expect_all_have_within(c, seconds(20), 1, 3, "second", "right");
    put(c, n3, "first", "late");
    expect_all_have_within(c, seconds(3), 1, 3, "first", "late");
}

/* As a name server of time may do to a whole data centre. */
STORY(a_cluster_that_was_a_day_ahead_has_nothing_to_repair_once_all_clocks_are_right)
{
    start_with(c, 5, with_store);
    settle(c, 1, 5);
    for (unsigned i = 1; i <= 5; i++) {
        struct host *host = host_of(c, n(i));
        hearsay_set_wall_clock(host->node, host_now(host), HOST_UNIX_MS + host_now(host) / 1000 + 86400000);
    }
    advance(c, seconds(60));
    put_many(c, n1, "a", 300);
    put_many(c, n2, "b", 300);
    expect_equal_within(c, seconds(30), 1, 5);
    uint64_t told = SUM(c, 1, 5, repair_entries_out);
    for (unsigned i = 1; i <= 5; i++) {
        struct host *host = host_of(c, n(i));
        hearsay_set_wall_clock(host->node, host_now(host), HOST_UNIX_MS + host_now(host) / 1000 + i);
    }
    advance(c, seconds(60));
    put(c, n3, "a/00000007", "new");
    expect_all_have_within(c, seconds(5), 1, 5, "a/00000007", "new");
    expect_equal_within(c, seconds(30), 1, 5);
    told = SUM(c, 1, 5, repair_entries_out) - told;
    expect(c, told < 100, "all moved their entries by the same time, but %" PRIu64 " were sent", told);
}

STORY(many_tombstones_go_in_small_turns_and_repair_sees_no_difference)
{
    start_with(c, 3, with_short_memory);
    settle(c, 1, 3);
    put_many(c, n1, "a", 4000);
    expect_equal_within(c, seconds(20), 1, 3);
    for (unsigned i = 0; i < 4000; i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "a/%08u", i);
        erase(c, n1, key);
    }
    advance(c, seconds(10));
    uint64_t repairs = SUM(c, 1, 3, repairs), before = store_of(c, n2).tombstones, most = 0;
    expect(c, before == 4000, "tombstones are kept at first, but there are %" PRIu64, before);
    for (unsigned i = 0; i < 240000 && before > 0; i++) {
        advance(c, ms(1));
        uint64_t now = store_of(c, n2).tombstones;
        most = before - now > most ? before - now : most;
        before = now;
    }
    expect(c, before == 0, "all are forgotten, but %" PRIu64 " are left", before);
    expect(c, most <= 1000, "a turn forgets some hundred, not %" PRIu64, most);
    advance(c, seconds(30));
    expect(c, SUM(c, 1, 3, repairs) == repairs, "nothing had to be repaired, but %" PRIu64 " repairs began", SUM(c, 1, 3, repairs) - repairs);
}

/* Both sides of a partition that outlasts everybody's patience delete what both had, forget the tombstones, and write. */
STORY(two_sides_that_forgot_each_other_bring_back_nothing_and_lose_nothing)
{
    start_with(c, 6, with_short_memory);
    settle(c, 1, 6);
    put_many(c, n1, "both", 20);
    expect_all_have_within(c, seconds(3), 1, 6, "both/00000019", NULL);
    advance(c, seconds(20));
    partition(c, from_to(1, 4), from_to(5, 6));
    erase(c, n1, "both/00000003");
    erase(c, n6, "both/00000005");
    advance(c, seconds(30));
    put(c, n5, "news", "of the smaller side");
    advance(c, seconds(700));
    expect(c, store_of(c, n2).tombstones == 0 && store_of(c, n5).tombstones == 0, "both sides have forgotten their tombstones");
    mend(c);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(30), 1, 6);
    for (unsigned i = 1; i <= 6; i++) {
        expect(c, !has(c, n(i), "both/00000003", NULL) && !has(c, n(i), "both/00000005", NULL), "n%u brings nothing back", i);
        expect(c, has(c, n(i), "news", NULL) && has(c, n(i), "both/00000004", NULL), "n%u has lost nothing", i);
    }
    expect(c, store_of(c, n1).entries == 19, "18 of both, and the news");
}

/* Beside the other side it has next to nothing then. */
STORY(who_deleted_nearly_everything_keeps_the_rest)
{
    start_with(c, 4, with_short_memory);
    settle(c, 1, 4);
    put_many(c, n1, "both", 1000);
    expect_all_have_within(c, seconds(10), 1, 4, "both/00000999", NULL);
    expect_equal_within(c, seconds(30), 1, 4);
    advance(c, seconds(20));
    partition(c, from_to(1, 2), from_to(3, 4));
    for (unsigned i = 0; i < 920; i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "both/%08u", i);
        erase(c, n1, key);
    }
    advance(c, seconds(700));
    expect(c, store_of(c, n2).entries == 80 && store_of(c, n2).tombstones == 0, "n2 has forgotten what was deleted");
    mend(c);
    advance(c, seconds(60));
    expect_equal_within(c, seconds(30), 1, 4);
    for (unsigned i = 1; i <= 4; i++) {
        expect(c, has(c, n(i), "both/00000920", NULL), "n%u has what nobody deleted", i);
        expect(c, store_of(c, n(i)).entries == 80, "n%u brings nothing back", i);
    }
}

STORY(an_expired_key_vanishes_everywhere_at_the_same_moment)
{
    start_with(c, 5, with_store);
    settle(c, 1, 5);
    (void)put_ttl(c, n4, "lease", text("held"), 30000, 1);
    expect_all_have_within(c, seconds(3), 1, 5, "lease", "held");
    advance(c, seconds(26));
    bool is_there = true;
    while (is_there) {
        advance(c, ms(1));
        is_there = has(c, n1, "lease", NULL);
        advance(c, ms(2));
    }
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, !has(c, n(i), "lease", NULL), "n%u does not show the expired key", i);
    }
    advance(c, seconds(30));
    expect_equal_within(c, seconds(1), 1, 5);
    expect(c, store_of(c, n1).entries == 0, "no live entry is left");
}

/* ---- others ------------------------------------------------------------------------------------------------------------------------ */

static void every_other(struct story *c, struct hearsay_options *o, unsigned number)
{
    if (number % 2 == 1) {
        with_store(c, o, number);
    } else {
        o->announce_abilities = number % 4 == 0; /* as Serf, or as hearsay without a store */
    }
}

STORY(who_holds_no_store_hears_nothing_of_it)
{
    start_with(c, 8, every_other);
    put(c, n1, "a", "1");
    advance(c, seconds(20));
    for (unsigned i = 1; i <= 8; i += 2) {
        expect(c, has(c, n(i), "a", "1"), "n%u has what n1 wrote", i);
    }
    for (unsigned i = 2; i <= 8; i += 2) {
        const struct hearsay_counters *k = counters_of(c, n(i));
        expect(c, k->drop_store_stranger == 0 && k->drop_unknown_type == 0 && k->drop_malformed == 0, "n%u got no message of the store", i);
    }
}

STORY(copies_are_confirmed_by_those_who_have_them)
{
    start_with(c, 5, with_store);
    settle(c, 1, 5);
    (void)put_ttl(c, n2, "safe", text("thrice"), 0, 3);
    (void)expect_told_within(c, seconds(2), n2, HEARSAY_PUT_DONE, nobody);
    unsigned holders = 0;
    for (unsigned i = 1; i <= 5; i++) {
        holders += has(c, n(i), "safe", "thrice");
    }
    expect(c, holders >= 3, "three have it when it is reported, not %u", holders);
    cut(c, n2, except(n2));
    (void)put_ttl(c, n2, "lonely", text("x"), 0, 2);
    advance(c, seconds(2));
    expect(c, times_told(c, n2, HEARSAY_PUT_DONE, nobody) == 1, "cut off, n2 does not claim copies");
    advance(c, seconds(10));
    expect(c, times_told(c, n2, HEARSAY_PUT_DONE, nobody) == 2, "and says in the end that there are none");
}

STORY(a_large_value_is_confirmed_although_receipts_get_lost)
{
    static uint8_t large[20000];
    start_with(c, 2, with_store);
    settle(c, 1, 2);
    network_bar(host_of(c, n2), host_of(c, n1), BARRIER_NO_UDP);
    (void)put_ttl(c, n1, "large", (struct hearsay_bytes){large, sizeof large}, 0, 2);
    advance(c, seconds(1));
    expect(c, has(c, n2, "large", NULL), "n2 has fetched the value");
    expect(c, times_told(c, n1, HEARSAY_PUT_DONE, nobody) == 0, "and its receipt is lost");

    network_unbar(host_of(c, n2), host_of(c, n1), BARRIER_NO_UDP);
    advance(c, seconds(5)); /* failures are reported after 10 s */
    expect(c, times_told(c, n1, HEARSAY_PUT_DONE, nobody) == 1, "a repeated offer brings another receipt");
}

/* The cut is fresh, or older than the cluster, so that n1 never learns that n2 holds the store. */
STORY(a_copy_counts_although_the_writer_cannot_reach_its_holder)
{
    static uint8_t large[70000];
    unsigned count = 3 + (unsigned)(story_seed(c) % 3) * 4;
    start_apart_with(c, count, with_store);
    if (story_seed(c) % 2 == 0) {
        cut(c, n1, n2);
    }
    join(c, except(n3), n3);
    advance(c, seconds(20));
    cut(c, n1, n2);
    (void)put_ttl(c, n1, "small", text("x"), 0, count);
    (void)put_ttl(c, n1, "large", (struct hearsay_bytes){large, sizeof large}, 0, count);
    (void)put_ttl(c, n1, "too many", text("x"), 0, count + 1);
    advance(c, seconds(9)); /* failures are reported after 10 s */
    expect(c, times_told(c, n1, HEARSAY_PUT_DONE, nobody) == 2, "two writes have all copies, and no holder counts twice");
    expect(c, has(c, n2, "small", "x") && has(c, n2, "large", NULL), "n2 has them");
}

/* ---- what is larger than a packet ---------------------------------------------------------------------------------------------------- */

STORY(values_larger_than_a_packet_reach_everybody)
{
    static uint8_t large[1 << 20];
    static const size_t sizes[] = {1300, 5000, 70000, sizeof large};
    static const char *const keys[] = {"1300", "5000", "70000", "1 MiB"};
    struct hearsay_entry e;
    memset(large, 'L', sizeof large);
    start_with(c, 8, with_store);
    settle(c, 1, 8);
    for (unsigned i = 0; i < 4; i++) {
        (void)put_ttl(c, n(1 + i), keys[i], (struct hearsay_bytes){large, sizes[i]}, 0, i == 1 ? 3 : 1);
    }
    for (unsigned i = 0; i < 4; i++) {
        (void)expect_all_have_within(c, seconds(15), 1, 8, keys[i], NULL);
        for (unsigned k = 1; k <= 8; k++) {
            expect(c, hearsay_get(at(c, n(k)), text(keys[i]), &e) && e.value.size == sizes[i] && memcmp(e.value.data, large, sizes[i]) == 0,
                   "n%u has all bytes of %s", k, keys[i]);
        }
    }
    (void)expect_told_within(c, seconds(10), n2, HEARSAY_PUT_DONE, nobody);
    advance(c, seconds(10));
    expect_equal_within(c, seconds(5), 1, 8);
    uint64_t bytes = 0;
    for (unsigned i = 1; i <= 8; i++) {
        bytes += host_of(c, n(i))->traffic.stream_bytes_out;
    }
    expect(c, bytes < 7 * (sizeof large + 80000) * 11 / 10 + 400000, "each node fetched each value once: %" PRIu64 " bytes", bytes);
}

STORY(large_values_are_repaired_too)
{
    static uint8_t large[200000];
    memset(large, 'R', sizeof large);
    start_with(c, 4, with_store);
    settle(c, 1, 4);
    partition(c, n1 | n2, n3 | n4);
    (void)put_ttl(c, n1, "image", (struct hearsay_bytes){large, sizeof large}, 0, 1);
    (void)put_ttl(c, n4, "page", (struct hearsay_bytes){large, 3000}, 0, 1);
    advance(c, seconds(60));
    mend(c);
    (void)expect_converged_within(c, seconds(60));
    expect_equal_within(c, seconds(15), 1, 4);
    expect(c, has(c, n4, "image", NULL) && has(c, n1, "page", NULL), "both values are on the other side");
}

STORY(a_large_event_is_delivered_once_everywhere_and_fetched_once)
{
    static uint8_t large[1 << 20];
    memset(large, 'E', sizeof large);
    start_with(c, 12, with_store);
    settle(c, 1, 12);
    uint64_t before = 0, bytes = 0;
    for (unsigned i = 1; i <= 12; i++) {
        before += host_of(c, n(i))->traffic.stream_bytes_out;
    }
    struct host *host = host_of(c, n5);
    hearsay_err err = hearsay_send_large_event(host->node, host_now(host), "release", large, sizeof large);
    expect(c, err == HEARSAY_OK, "a large event can be sent: %s", hearsay_err_text(err));
    expect(c, hearsay_send_large_event(host->node, host_now(host), "x", large, sizeof large + 1) == HEARSAY_ERR_TOO_LARGE, "but not a larger one");
    host_drain(host);
    (void)expect_told_within(c, seconds(20), from_to(1, 12), HEARSAY_LARGE_EVENT, nobody);
    advance(c, seconds(90));
    for (unsigned i = 1; i <= 12; i++) {
        bytes += host_of(c, n(i))->traffic.stream_bytes_out;
        expect(c, times_told(c, n(i), HEARSAY_LARGE_EVENT, nobody) == 1, "n%u is told once", i);
    }
    expect(c, bytes - before < 11 * sizeof large * 11 / 10 + 400000, "fetched once by each: %" PRIu64 " bytes", bytes - before);
}

/* A store, none, none … and every fourth is as Serf's. */
static void one_of_three_sorts(struct story *c, struct hearsay_options *o, unsigned number)
{
    if (number % 4 == 1) {
        with_store(c, o, number);
    } else {
        o->store_secret[0] = 7;
        o->announce_abilities = number % 4 != 0;
    }
}

static bool is_hearsay(unsigned number)
{
    return number % 4 != 0;
}

static nodes hearsay_nodes(unsigned count)
{
    nodes all = nobody;
    for (unsigned i = 1; i <= count; i++) {
        all |= is_hearsay(i) ? n(i) : nobody;
    }
    return all;
}

static void send_large(struct story *c, nodes who, const uint8_t *payload, size_t size)
{
    struct host *host = host_of(c, who);
    hearsay_err err = hearsay_send_large_event(host->node, host_now(host), "release", payload, size);
    expect(c, err == HEARSAY_OK, "a large event can be sent: %s", hearsay_err_text(err));
    host_drain(host);
}

/* Serf's would log a warning about messages that it does not know; our nodes that play them count them. */
static void expect_the_others_undisturbed(struct story *c, unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        const struct hearsay_counters *k = counters_of(c, n(i));
        expect(c, is_hearsay(i) || k->drop_store_stranger == 0, "n%u is sent nothing that it does not know", i);
        expect(c, k->drop_unknown_type == 0 && k->drop_malformed == 0, "n%u gets nothing odd", i);
        expect(c, is_hearsay(i) || times_told(c, n(i), HEARSAY_LARGE_EVENT, nobody) == 0, "n%u is not told", i);
        expect(c, i % 4 == 1 || k->entries_received == 0, "n%u holds no store and takes no part in it", i);
    }
}

STORY(large_events_reach_all_hearsay_nodes_with_and_without_a_store)
{
    static uint8_t large[1 << 20];
    memset(large, 'E', sizeof large);
    start_with(c, 16, one_of_three_sorts);
    put(c, n1, "a", "1");
    uint64_t before = 0, bytes = 0;
    for (unsigned i = 1; i <= 16; i++) {
        before += host_of(c, n(i))->traffic.stream_bytes_out;
    }
    send_large(c, n2, large, sizeof large); /* just met, with no idea yet what the others can */
    (void)expect_told_within(c, seconds(20), hearsay_nodes(16), HEARSAY_LARGE_EVENT, nobody);
    send_large(c, n5, large, 5000);
    advance(c, seconds(90));
    for (unsigned i = 1; i <= 16; i++) {
        bytes += host_of(c, n(i))->traffic.stream_bytes_out;
        expect(c, !is_hearsay(i) || times_told(c, n(i), HEARSAY_LARGE_EVENT, nobody) == 2, "n%u is told of both, once", i);
    }
    expect(c, bytes - before < 11 * sizeof large * 11 / 10 + 700000, "fetched once by each: %" PRIu64 " bytes", bytes - before);
    expect_the_others_undisturbed(c, 16);
    expect(c, has(c, n(13), "a", "1"), "the store goes on among its holders");
}

STORY(who_was_away_for_less_than_a_minute_hears_of_large_events)
{
    static uint8_t large[20000];
    memset(large, 'A', sizeof large);
    start_with(c, 8, one_of_three_sorts);
    lose(c, 0.05);
    advance(c, seconds(10));
    partition(c, n1 | n2 | n3 | n4, n5 | n6 | n7 | n8);
    send_large(c, n3, large, sizeof large);
    advance(c, seconds(25));
    expect(c, times_told(c, n6, HEARSAY_LARGE_EVENT, nobody) == 0, "nobody beyond the cut is told");
    mend(c);
    (void)expect_told_within(c, seconds(30), hearsay_nodes(8), HEARSAY_LARGE_EVENT, nobody);
    crash(c, n3); /* who sent it is gone; others have it */
    start_apart_with(c, 1, one_of_three_sorts);
    join(c, n9, n1);
    (void)expect_told_within(c, seconds(30), n9, HEARSAY_LARGE_EVENT, nobody);
    expect_the_others_undisturbed(c, 2);
}

STORY(each_of_sixty_equal_nodes_heard_within_a_minute_that_the_others_are)
{
    start_with(c, 60, with_store);
    settle(c, 1, 60);
    put_many(c, n1, "a", 20);
    advance(c, seconds(90));
    uint32_t oldest = 0;
    for (unsigned looks = 0; looks < 60; looks++) {
        struct hearsay_store_peer peer;
        uint32_t now = (uint32_t)((HOST_UNIX_MS + time_of(c) / 1000) / 1000);
        for (size_t position = 0; hearsay_next_store_peer(at(c, n(looks + 1)), &position, &peer);) {
            oldest = now - peer.equal_epoch > oldest ? now - peer.equal_epoch : oldest;
        }
        advance(c, seconds(1));
    }
    expect(c, oldest <= 60, "a word is %u s old", oldest);
}

/* A peer whose clock is ahead tells the root of an epoch that this node has not sealed yet. Metrics and problems show it as different. */
STORY(an_equal_peer_whose_clock_is_a_little_ahead_seldom_seems_to_differ)
{
    start_with(c, 20, with_store);
    for (unsigned i = 1; i <= 20; i++) {
        host_set_clock_error(host_of(c, n(i)), i * INT64_C(100));
    }
    advance(c, seconds(30));

    unsigned stale = 0;
    for (unsigned look = 0; look < 20 * 20; look++) {
        struct hearsay_store_peer peer;
        uint32_t now = (uint32_t)((HOST_UNIX_MS + time_of(c) / 1000) / 1000);
        for (size_t position = 0; hearsay_next_store_peer(at(c, n(look % 20 + 1)), &position, &peer);) {
            stale += peer.root_epoch > peer.equal_epoch && peer.root_epoch + 6 <= now;
        }
        advance(c, ms(50));
    }
    expect(c, stale <= 200, "few of 7,600 looks find an old root that was not compared, not %u", stale);
}

static void with_slow_seals_on_n1(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_interval_ms = number == 1 ? 3000 : o->store_interval_ms;
}

/* A node does not follow the seals of a peer that it has only just met. It keeps that peer's root until it has sealed the epoch too. */
STORY(a_root_that_has_come_too_early_is_compared_later)
{
    struct hearsay_store_peer peer;
    start_apart_with(c, 2, with_slow_seals_on_n1);
    advance(c, seconds(30));
    join(c, n2, n1);
    advance(c, seconds(1));

    cut(c, n1, n2);
    expect(c, hearsay_next_store_peer(at(c, n1), &(size_t){0}, &peer), "n1 lists n2");
    expect(c, peer.root_epoch > peer.equal_epoch, "the last root of n2 has come too early");

    advance(c, seconds(15));
    expect(c, hearsay_next_store_peer(at(c, n1), &(size_t){0}, &peer), "n1 still lists n2");
    expect(c, peer.root_epoch == peer.equal_epoch, "n1 has found that root equal to its own");
}

/* ---- agents that are replaced, restored and restarted ----------------------------------------------------------------------------- */

static void with_quick_purge(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = 1;
    o->tombstone_grace_ms = 1000;
}

static unsigned count_peers(struct story *c, nodes who, size_t *end)
{
    struct hearsay_store_peer peer;
    unsigned count = 0;
    for (*end = 0; hearsay_next_store_peer(at(c, who), end, &peer);) {
        count++;
    }
    return count;
}

STORY(former_peers_give_their_places_to_new_ones)
{
    size_t places;
    start_apart_with(c, 22, with_store);
    for (unsigned first = 3; first < 22; first += 5) {
        join(c, from_to(first, first + 4), n1);
        advance(c, seconds(5));
        join(c, first == 3 ? n2 : nobody, n1); /* it stays, behind places that become free */
        advance(c, seconds(20));
        expect(c, count_peers(c, n1, &places) == 6 && places == 6, "n1 has 6 peers in 6 places, not in %zu", places);
        crash(c, from_to(first, first + 4));
        advance(c, seconds(120));
        expect(c, count_peers(c, n1, &places) == 1, "only n2 is left");
    }
    put(c, n1, "key", "value");
    (void)expect_all_have_within(c, seconds(5), 1, 2, "key", "value");
}

static void with_slow_repair(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->repair_bytes_per_second = number == 1 ? o->repair_bytes_per_second : 2000;
}

static enum hearsay_completeness completeness(struct story *c, nodes who)
{
    return hearsay_store_completeness(at(c, who));
}

static void expect_complete_within(struct story *c, span time, nodes who)
{
    span end = time_of(c) + time;
    while ((stats_of(c, who).members < 2 || completeness(c, who) != HEARSAY_STORE_COMPLETE) && time_of(c) < end) {
        advance(c, ms(1));
    }
    expect(c, time_of(c) < end, "n%u is complete within %.1f s", index_of(who) + 1, (double)time / 1e6);
}

/* Simulated disks refuse a batch now and then. */
static void write_until_shown(struct story *c, nodes who, const char *prefix, unsigned count, bool deletes)
{
    char key[32];
    span began = time_of(c);
    for (bool is_done = false; !is_done; advance(c, seconds(2))) {
        expect(c, time_of(c) < began + seconds(3600), "the writes show within an hour");
        is_done = true;
        for (unsigned i = 0; i < count; i++) {
            (void)snprintf(key, sizeof key, "%s%u", prefix, i);
            if (has(c, who, key, NULL) == deletes) {
                deletes ? erase(c, who, key) : put(c, who, key, "v");
                is_done = false;
            }
        }
    }
}

/* disk NULL: its own. */
static void restart_with(struct story *c, nodes who, const struct disk *disk, nodes through)
{
    crash(c, who);
    if (disk != NULL) {
        disk_copy(&host_of(c, who)->disk, disk);
    }
    restart(c, who);
    join(c, who, through);
}

STORY(two_empty_nodes_that_are_equal_lack_entries_until_they_have_those_of_the_third)
{
    start_with(c, 1, with_slow_repair);
    put_many(c, n1, "k", 2000);
    advance(c, ms(100)); /* no root has them yet */
    start_apart_with(c, 2, with_slow_repair);
    join(c, n2, n3);
    expect_complete_within(c, seconds(1), n2);
    join(c, n2 | n3, n1);
    expect_sees_within(c, seconds(1), n2, n1, ALIVE);
    span began = time_of(c);
    for (; store_of(c, n2).entries < 2000 && time_of(c) < began + seconds(300); advance(c, ms(20))) {
        expect(c, !store_of(c, n2).is_synchronised, "n2 is not ready with %" PRIu64 " entries", store_of(c, n2).entries);
        expect(c, time_of(c) < began + seconds(2) || store_of(c, n1).is_synchronised, "n1 is ready, although it is equal with nobody");
    }
    expect_complete_within(c, seconds(1), n2);
}

static void meet_the_source_late(struct story *c, unsigned own_keys)
{
    start_with(c, 1, with_slow_repair);
    put_many(c, n1, "k", 1000);
    start_apart_with(c, 2, with_slow_repair);
    join(c, n2, n3);
    put_many(c, n2, "own", own_keys);
    advance(c, seconds(70));

    join(c, n2 | n3, n1);
    advance(c, seconds(1));
    for (span until = time_of(c) + seconds(300); store_of(c, n2).entries < 1000 + own_keys && time_of(c) < until; advance(c, ms(20))) {
        expect(c, !store_of(c, n2).is_synchronised, "n2 is not ready with %" PRIu64 " entries", store_of(c, n2).entries);
    }
}

STORY(two_empty_nodes_that_meet_their_source_late_are_unready_until_they_have_all)
{
    meet_the_source_late(c, 0);
    expect_complete_within(c, seconds(1), n2);
}

STORY(a_key_of_their_own_does_not_make_two_nodes_ready_during_their_first_copy)
{
    meet_the_source_late(c, 1);
    expect_complete_within(c, seconds(60), n2); /* the throttled repair must also take its key to n1 */
}

STORY(repairs_by_hand_from_all_sides_do_not_stall_a_throttled_node)
{
    start_with(c, 8, with_slow_repair);
    put_many(c, n1, "k", 200);
    expect_equal_within(c, seconds(120), 1, 8);
    cut(c, n8, everyone);
    put_many(c, n1, "missed", 200);
    advance(c, seconds(60));
    mend(c);
    expect_converged_within(c, seconds(30));

    for (unsigned i = 1; i <= 7; i++) {
        struct host *host = host_of(c, n(i));
        for (span began = time_of(c); hearsay_repair(host->node, host_now(host), "n8", NULL) != HEARSAY_OK; advance(c, ms(10))) {
            expect(c, time_of(c) < began + seconds(30), "it learns that n8 holds the store");
        }
        host_drain(host);
    }
    expect_equal_within(c, seconds(300), 1, 8);
}

STORY(a_node_still_lacks_entries_when_its_source_has_failed)
{
    start_with(c, 1, with_slow_repair);
    put_many(c, n1, "k", 2000);
    advance(c, seconds(30));
    start_apart_with(c, 1, with_slow_repair);
    join(c, n2, n1);
    advance(c, seconds(3));
    freeze(c, n1);
    advance(c, seconds(200));
    expect_sees(c, n2, n1, DEAD);
    expect(c, completeness(c, n2) == HEARSAY_STORE_LACKING, "n2 has only %" PRIu64 " entries, and says so", store_of(c, n2).entries);
    thaw(c, n1);
    expect_complete_within(c, seconds(400), n2);
}

STORY(a_restarted_node_that_missed_nothing_is_complete_at_once)
{
    start_with(c, 3, with_quick_purge);
    write_until_shown(c, n1, "k", 20, false);
    advance(c, seconds(15));
    put(c, n1, "fresh", "1");
    advance(c, ms(300));
    expect_equal_within(c, seconds(20), 1, 3);
    restart_with(c, n2, NULL, n1);
    expect_complete_within(c, ms(200), n2);
}

STORY(a_deleted_key_stays_deleted_after_all_disks_were_replaced_and_an_old_one_returns)
{
    struct disk empty = {0}, old = {0};
    struct hearsay_entry entry;
    start_with(c, 2, with_quick_purge);
    write_until_shown(c, n1, "kept", 1, false);
    write_until_shown(c, n1, "gone", 600, false);
    disk_copy(&old, &host_of(c, n1)->disk);
    uint64_t change = store_of(c, n1).change;
    write_until_shown(c, n1, "gone", 600, true);
    advance(c, seconds(120));
    expect(c, store_of(c, n1).tombstones + store_of(c, n2).tombstones == 0, "the tombstones are purged");
    expect(c, hearsay_next_change(at(c, n1), text(""), &change, &entry) == HEARSAY_CHANGE_TOO_OLD, "a watcher that missed them lists again");
    for (unsigned i = 0; i < 3; i++) { /* each as soon as the other is ready */
        restart_with(c, n(2 - i % 2), &empty, n(1 + i % 2));
        expect_complete_within(c, seconds(30), n(2 - i % 2));
    }
    crash(c, n1 | n2); /* only the disk of n2 has the notes now */
    restart(c, n2);
    restart_with(c, n1, &old, n2);
    disk_wipe(&old);
    advance(c, seconds(30));
    expect(c, store_of(c, n1).entries == 1 && store_of(c, n2).entries == 1, "one key is left, not %" PRIu64, store_of(c, n2).entries);
}

STORY(the_first_write_after_a_pause_is_accepted)
{
    start_with(c, 3, with_store);
    advance(c, seconds(5));
    freeze(c, n1);
    advance(c, seconds(2));
    cut(c, n1, everyone); /* so the last packets in its socket are old */
    advance(c, seconds(12));
    thaw(c, n1);
    advance(c, ms(5));
    put(c, n1, "k", "v");
}

STORY(the_first_write_after_a_suspension_is_accepted_and_has_the_right_time)
{
    struct hearsay_entry entry;
    start_with(c, 3, with_store);
    advance(c, seconds(5));
    uint64_t now = host_now(host_of(c, n1)), wall_ms = HOST_UNIX_MS + now / 1000 + 14000;
    hearsay_store_resumed(at(c, n1), now, 14000);
    hearsay_set_wall_clock(at(c, n1), now, wall_ms);
    put(c, n1, "k", "v");
    expect(c, hearsay_get(at(c, n1), text("k"), &entry) && entry.version.hlc >> 16 == wall_ms, "the write has the new time");
}

static void with_small_values(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_value_max = number == 1 ? 100 : 4;
}

STORY(an_entry_that_the_others_cannot_take_does_not_take_them_out_of_service)
{
    start_with(c, 3, with_small_values);
    put(c, n1, "small", "1");
    advance(c, seconds(15));
    put(c, n1, "large", "too large for the others");
    advance(c, seconds(10));
    expect(c, completeness(c, n2) == HEARSAY_STORE_BEHIND && store_of(c, n2).is_synchronised, "n2 says that it is behind, and stays ready");
    expect_complete_within(c, seconds(60), n2);
}

/* Such a node tells no purge line, but makes tombstones from the notes that it fetches. */
STORY(a_copy_from_before_the_first_meeting_becomes_equal_after_a_purge)
{
    struct disk old = {0};
    start_apart_with(c, 2, with_quick_purge);
    write_until_shown(c, n1, "k", 20, false);
    disk_copy(&old, &host_of(c, n1)->disk);
    join(c, n2, n1);
    write_until_shown(c, n1, "k", 10, true);
    advance(c, seconds(120));
    restart_with(c, n1, &old, n2);
    disk_wipe(&old);
    expect_complete_within(c, seconds(30), n1);
    expect(c, store_of(c, n1).entries == 10 && store_of(c, n2).entries == 10, "the deleted keys stay deleted");
}

static void with_own_secret(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_secret[1] = number == 3;
}

STORY(a_node_with_another_secret_hears_of_writes_but_is_not_ready)
{
    start_with(c, 3, with_own_secret);
    settle(c, 1, 3);
    put(c, n1, "k", "v");
    expect_all_have_within(c, seconds(5), 1, 3, "k", "v");
    advance(c, seconds(20));
    expect(c, completeness(c, n3) == HEARSAY_STORE_LACKING && store_of(c, n1).is_synchronised, "only n3 is not ready");
    expect(c, times_told(c, n1, HEARSAY_REPAIR_DONE, nobody) == 1 && times_told(c, n3, HEARSAY_REPAIR_DONE, nobody) == 2,
           "both sides report the other, once");
}

static void with_little_room(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_short_memory(c, o, number);
    o->forget_after_ms = 3600000;
    o->store_entries_max = 40;
    o->store_bytes_max_mib = number == 3 ? 1 : 2;
}

STORY(a_node_without_room_for_an_entry_lacks_it_until_it_is_deleted)
{
    static uint8_t large[HEARSAY_VALUE_MAX];
    start_with(c, 3, with_little_room);
    advance(c, seconds(15));
    (void)put_ttl(c, n1, "large", (struct hearsay_bytes){large, sizeof large}, 0, 1);
    advance(c, seconds(3));
    expect(c, completeness(c, n3) == HEARSAY_STORE_LACKING && store_of(c, n1).is_synchronised, "only n3 is not ready");
    erase(c, n1, "large");
    expect_complete_within(c, seconds(10), n3);
}

STORY(many_tombstones_do_not_wait_for_a_member_that_is_away)
{
    start_with(c, 3, with_little_room);
    write_until_shown(c, n1, "k", 11, false);
    crash(c, n3);
    write_until_shown(c, n1, "k", 9, true);
    advance(c, seconds(300));
    expect(c, store_of(c, n1).tombstones == 9, "a quarter of the room that the keys leave waits");
    write_until_shown(c, n1, "k", 10, true);
    advance(c, seconds(60));
    expect(c, store_of(c, n1).tombstones <= 1, "more than a quarter does not");
}

/* ---- where the guarantees of doc/store.md end ------------------------------------------------------------------------------------- */

static void put_clock_ahead(struct story *c, nodes who, int64_t ahead_ms)
{
    host_set_clock_error(host_of(c, who), ahead_ms);
}

static int64_t written_ms(struct story *c, nodes who, const char *key)
{
    struct hearsay_entry entry;
    expect(c, hearsay_get(at(c, who), text(key), &entry), "%s is there", key);
    return (int64_t)(entry.version.hlc >> 16);
}

STORY(only_a_write_that_has_not_spread_is_lost_with_its_machine)
{
    start_with(c, 2, with_quick_purge);
    write_until_shown(c, n1, "spread", 1, false);
    expect_equal_within(c, seconds(30), 1, 2);
    partition(c, n1, n2);
    write_until_shown(c, n1, "lost", 1, false);
    crash(c, n1);
    mend(c);
    restart_with(c, n1, &(struct disk){0}, n2);
    expect_complete_within(c, seconds(30), n1);
    expect(c, has(c, n1, "spread0", "v") && !has(c, n1, "lost0", NULL), "the new disk has what had spread");
}

STORY(within_the_error_of_the_clocks_an_earlier_write_may_win)
{
    start_apart_with(c, 2, with_store);
    put_clock_ahead(c, n1, 3000);
    put(c, n1, "near", "earlier");
    put(c, n1, "far", "earlier");
    advance(c, seconds(2));
    put(c, n2, "near", "later");
    advance(c, seconds(2));
    put(c, n2, "far", "later");
    join(c, n2, n1);
    expect_equal_within(c, seconds(30), 1, 2);
    expect(c, has(c, n2, "near", "earlier") && has(c, n1, "far", "later"), "the versions decide");
}

STORY(when_all_clocks_jump_writes_resume_within_half_a_minute)
{
    start_with(c, 9, with_store);
    advance(c, seconds(30));
    for (unsigned i = 1; i <= 9; i++) {
        put_clock_ahead(c, n(i), 3600000);
    }
    expect(c, store_of(c, n1).is_clock_astray, "n1 refuses writes at first");
    advance(c, seconds(30));
    for (unsigned i = 1; i <= 9; i++) {
        put(c, n(i), "k", "v");
    }
    expect_equal_within(c, seconds(10), 1, 9);
}

/* Each tells its clock to a few peers in every round. The beacons on pings alone would need more than ten seconds. */
STORY(twenty_nodes_whose_clocks_jump_together_trust_them_again_within_seconds)
{
    start_with(c, 20, with_store);
    advance(c, seconds(30));
    for (unsigned i = 1; i <= 20; i++) {
        put_clock_ahead(c, n(i), 3600000);
    }

    advance(c, seconds(8));
    for (unsigned i = 1; i <= 20; i++) {
        expect(c, !store_of(c, n(i)).is_clock_astray, "n%u accepts writes again", i);
    }
}

STORY(twenty_busy_nodes_whose_clocks_step_back_together_trust_them_again_within_a_minute)
{
    start_with(c, 20, with_store);
    advance(c, seconds(30));
    put_many(c, n1, "fresh", 100);
    advance(c, ms(100));
    for (unsigned i = 1; i <= 20; i++) {
        put_clock_ahead(c, n(i), -3600000);
    }

    advance(c, seconds(60));
    for (unsigned i = 1; i <= 20; i++) {
        expect(c, !store_of(c, n(i)).is_clock_astray, "n%u accepts writes again", i);
    }
}

STORY(a_busy_writer_with_a_right_clock_goes_on_when_the_other_two_step_back)
{
    start_with(c, 3, with_store);
    advance(c, seconds(30));
    for (unsigned i = 0; i < 120; i++) {
        if (i == 10) {
            put_clock_ahead(c, n2, -3600000);
            put_clock_ahead(c, n3, -3600000);
        }
        put(c, n1, "k", "v");
        advance(c, ms(500));
    }
    expect(c, !store_of(c, n1).is_clock_astray && store_of(c, n2).is_clock_astray, "only the wrong clocks refuse writes");
}

static void with_hourly_rounds(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_interval_ms = 3600000;
}

STORY(between_rare_rounds_pings_show_that_all_clocks_have_jumped)
{
    start_with(c, 3, with_hourly_rounds);
    advance(c, seconds(130));
    for (unsigned i = 1; i <= 3; i++) {
        put_clock_ahead(c, n(i), 3600000);
    }
    expect(c, store_of(c, n1).is_clock_astray, "n1 refuses writes at first");

    advance(c, seconds(30));
    for (unsigned i = 1; i <= 3; i++) {
        expect(c, !store_of(c, n(i)).is_clock_astray, "n%u accepts writes again", i);
    }
}

/* A simulated disk refuses a write now and then. */
static void put_until_shown(struct story *c, nodes who, const char *key, const char *value)
{
    for (span began = time_of(c); !has(c, who, key, value); advance(c, seconds(0.1))) {
        expect(c, time_of(c) < began + seconds(3600), "the write shows within an hour");
        put(c, who, key, value);
    }
}

/* The clock of n2 is 8 s ahead. That is tolerated, and it takes the versions of both along. */
static void write_beside_an_early_clock(struct story *c)
{
    start_apart_with(c, 2, with_quick_purge);
    join(c, n1, n2);
    advance(c, seconds(20));
    put_clock_ahead(c, n2, 8000);
    put_until_shown(c, n2, "k", "first");
    expect_all_have_within(c, seconds(5), 1, 2, "k", "first");
    put_until_shown(c, n1, "k", "second");
    expect_all_have_within(c, seconds(5), 1, 2, "k", "second");
}

STORY(a_write_with_a_clock_far_ahead_stays_later_than_the_one_it_replaced)
{
    write_beside_an_early_clock(c);
    partition(c, n1, n2);
    crash(c, n1);
    host_of(c, n1)->wall_ahead_ms = 3600000;
    restart(c, n1);
    put_until_shown(c, n1, "k", "third");
    put_clock_ahead(c, n1, 0);
    mend(c);
    join(c, n1, n2);
    expect_equal_within(c, seconds(60), 1, 2);
    expect(c, has(c, n2, "k", "third"), "the last write wins");
}

STORY(a_write_from_before_a_short_jump_of_the_clock_does_not_move)
{
    write_beside_an_early_clock(c);
    int64_t version_ms = written_ms(c, n1, "k");
    put_clock_ahead(c, n1, 11000);
    put_clock_ahead(c, n1, 0);
    expect(c, written_ms(c, n1, "k") == version_ms, "it has moved by %" PRId64 " ms", version_ms - written_ms(c, n1, "k"));
}

#define DAY_MS INT64_C(86400000)

static void boot_with_clock(struct story *c, nodes who, int64_t ahead_ms)
{
    crash(c, who);
    put_clock_ahead(c, who, ahead_ms);
    restart(c, who);
}

STORY(a_write_and_a_delete_beat_what_their_node_held_whatever_most_clocks_show)
{
    static const int64_t errors_ms[] = {-3600000, -(int64_t)HOST_UNIX_MS + 5000, 400 * DAY_MS};
    char value[8];
    start_with(c, 3, with_quick_purge);
    for (unsigned i = 0; i < 3; i++) {
        snprintf(value, sizeof value, "new%u", i);
        put_until_shown(c, n3, "mode", "old");
        write_until_shown(c, n3, "token", 1, false);
        expect_equal_within(c, seconds(30), 1, 3);
        partition(c, n1 | n2, n3); /* n1 would refuse to write while it has heard only n3's clock */
        boot_with_clock(c, n1, errors_ms[i]);
        boot_with_clock(c, n2, errors_ms[i]);
        put_until_shown(c, n1, "mode", value);
        write_until_shown(c, n1, "token", 1, true);
        mend(c);
        join(c, n1, n2);
        join(c, n1, n3);
        advance(c, seconds(20));
        put_clock_ahead(c, n1, 0);
        put_clock_ahead(c, n2, 0);
        advance(c, seconds(30));
        expect_equal_within(c, seconds(30), 1, 3);
        expect(c, all_have(c, 1, 3, "mode", value) && !has(c, n3, "token0", NULL), "both hold with an error of %" PRId64 " ms", errors_ms[i]);
    }
}

STORY(a_key_that_expired_early_returns_if_a_member_still_has_it)
{
    start_with(c, 3, with_quick_purge);
    while (!has(c, n1, "session", NULL)) {
        (void)put_ttl(c, n1, "session", text("open"), 3600000, 1);
        advance(c, seconds(0.1));
    }
    expect_equal_within(c, seconds(30), 1, 3);
    boot_with_clock(c, n3, DAY_MS);
    expect(c, !has(c, n3, "session", NULL), "it has expired on n3");
    put_clock_ahead(c, n3, 0);
    join(c, n3, n1);
    expect_all_have_within(c, seconds(30), 1, 3, "session", "open");
}

STORY(a_newcomer_whose_clock_is_far_behind_does_not_call_its_empty_store_complete)
{
    start_apart_with(c, 1, with_store);
    put(c, n1, "motd", "hello");
    advance(c, seconds(15));
    start_apart_with(c, 1, with_store);
    put_clock_ahead(c, n2, -9 * 3600000);
    join(c, n2, n1);
    for (unsigned i = 0; i < 120; i++) {
        advance(c, ms(100));
        expect(c, completeness(c, n2) != HEARSAY_STORE_COMPLETE || has(c, n2, "motd", "hello"), "n2 admits that it lacks the key");
    }
    expect(c, has(c, n2, "motd", "hello"), "repair works despite the clock");
    put_clock_ahead(c, n2, 0);
    expect_complete_within(c, seconds(30), n2);
    expect(c, has(c, n2, "motd", "hello"), "n2 has the key");
}

static void with_short_grace(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = 1;
    o->tombstone_grace_ms = 2000;
}

STORY(clocks_that_leap_by_a_year_let_no_delete_be_forgotten)
{
    struct disk snapshot = {0};
    start_with(c, 3, with_short_grace);
    write_until_shown(c, n1, "token", 1, false);
    expect_equal_within(c, seconds(30), 1, 3);
    disk_copy(&snapshot, &host_of(c, n3)->disk);
    write_until_shown(c, n1, "token", 1, true);
    advance(c, seconds(200));
    for (unsigned i = 1; i <= 3; i++) {
        put_clock_ahead(c, n(i), 365 * DAY_MS);
    }
    advance(c, seconds(900));
    for (unsigned i = 1; i <= 3; i++) {
        put_clock_ahead(c, n(i), 0);
    }
    advance(c, seconds(60));
    restart_with(c, n3, &snapshot, n1);
    expect_equal_within(c, seconds(60), 1, 3);
    expect(c, !has(c, n3, "token0", NULL), "the key stays deleted");
    disk_wipe(&snapshot);
}

STORY(clocks_that_leap_by_a_year_pause_the_purge)
{
    start_with(c, 3, with_short_grace);
    write_until_shown(c, n1, "token", 1, false);
    write_until_shown(c, n1, "token", 1, true);
    for (unsigned i = 1; i <= 3; i++) {
        put_clock_ahead(c, n(i), 365 * DAY_MS);
    }

    advance(c, seconds(900));
    expect(c, store_of(c, n1).tombstones == 1, "the tombstone stays");
}

STORY(a_restored_disk_keeps_its_keys_beside_new_disks_that_were_born_under_an_old_clock)
{
    struct disk empty = {0}, snapshot = {0};
    start_with(c, 2, with_short_grace);
    write_until_shown(c, n1, "saved", 5, false);
    advance(c, seconds(30));
    put_until_shown(c, n1, "last", "v");
    advance(c, seconds(10));
    disk_copy(&snapshot, &host_of(c, n1)->disk);
    crash(c, n1 | n2);
    for (unsigned i = 1; i <= 2; i++) {
        disk_copy(&host_of(c, n(i))->disk, &empty);
        put_clock_ahead(c, n(i), -DAY_MS);
        restart(c, n(i));
    }
    join(c, n1, n2);
    advance(c, seconds(20));
    put_until_shown(c, n2, "new", "v");
    advance(c, seconds(20));
    for (unsigned i = 1; i <= 2; i++) {
        boot_with_clock(c, n(i), 0);
        join(c, n(i), n(3 - i));
    }
    advance(c, seconds(300));
    restart_with(c, n1, &snapshot, n2);
    expect_equal_within(c, seconds(60), 1, 2);
    expect(c, store_of(c, n2).entries == 7, "all seven keys are there, not %" PRIu64, store_of(c, n2).entries);
    disk_wipe(&snapshot);
}

static void with_brief_notes(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_short_grace(c, o, number);
    o->forget_after_ms = 60000;
}

STORY(a_write_beats_a_delete_that_the_disk_has_just_forgotten)
{
    struct hearsay_entry entry;
    start_with(c, 2, with_brief_notes);
    write_until_shown(c, n1, "token", 1, false);
    uint64_t written_hlc = hearsay_get(at(c, n1), text("token0"), &entry) ? entry.version.hlc : UINT64_MAX;
    write_until_shown(c, n1, "token", 1, true);
    for (span until = time_of(c) + seconds(400); disk_find(&host_of(c, n1)->disk, text("token0")) != NULL && time_of(c) < until;) {
        put(c, n1, "busy", "v");
        advance(c, ms(200));
    }
    expect(c, disk_find(&host_of(c, n1)->disk, text("token0")) == NULL, "the disk has dropped the note");
    boot_with_clock(c, n1, -DAY_MS);
    put_until_shown(c, n1, "token0", "again");
    expect(c, hearsay_get(at(c, n1), text("token0"), &entry) && entry.version.hlc > written_hlc, "the write is dated after the delete");
}

static void delete_until_purged(struct story *c, const char *prefix)
{
    write_until_shown(c, n1, prefix, 1, false);
    write_until_shown(c, n1, prefix, 1, true);
    for (unsigned i = 0; i < 60; i++) {
        put(c, n1, "busy", "v");
        advance(c, seconds(1));
    }
}

STORY(writes_are_dated_rightly_again_after_all_clocks_were_ahead_during_a_purge)
{
    struct hearsay_entry entry;
    start_with(c, 2, with_quick_purge);
    delete_until_purged(c, "old");
    for (unsigned boots = 0; boots < 2; boots++) { /* after the second, the clocks do not look as if they had leapt */
        boot_with_clock(c, n1, 100 * DAY_MS);
        boot_with_clock(c, n2, 100 * DAY_MS);
        join(c, n2, n1);
        delete_until_purged(c, "new");
    }
    expect(c, disk_find(&host_of(c, n1)->disk, text("old0")) == NULL, "the disk has dropped the old note");
    boot_with_clock(c, n1, 0);
    boot_with_clock(c, n2, 0);
    put_until_shown(c, n1, "other", "v");
    expect(c, hearsay_get(at(c, n1), text("other"), &entry) && entry.version.hlc >> 16 <= host_wall_ms(host_of(c, n1)),
           "the write is not dated ahead");
}

STORY(a_node_stops_following_wrong_clocks_when_their_members_are_gone)
{
    start_with(c, 3, with_store);
    put_clock_ahead(c, n1, DAY_MS);
    put_clock_ahead(c, n2, DAY_MS);
    advance(c, seconds(40));
    expect(c, store_of(c, n3).is_clock_astray, "n3 follows the majority");
    crash(c, n1 | n2);
    advance(c, seconds(30));
    put(c, n3, "k", "v");
}

STORY(new_nodes_wait_three_to_ten_seconds_for_a_silent_member)
{
    start_with(c, 2, with_store);
    switch_off(c, n1);
    start_apart_with(c, 1, with_store);
    join(c, n3, n2);
    advance(c, seconds(2.9));
    expect(c, completeness(c, n3) == HEARSAY_STORE_CHECKING, "n3 waits for n1");
    expect_complete_within(c, seconds(7.2), n3);
}

STORY(a_node_that_differs_from_all_for_a_minute_lacks_entries)
{
    start_with(c, 2, with_small_values);
    put(c, n1, "k", "1");
    advance(c, seconds(70));
    put(c, n1, "k", "too large for the other");
    advance(c, seconds(50));
    expect(c, store_of(c, n1).is_synchronised && store_of(c, n2).is_synchronised, "both are still ready");
    advance(c, seconds(20));
    expect(c, completeness(c, n1) == HEARSAY_STORE_LACKING || completeness(c, n2) == HEARSAY_STORE_LACKING, "the first to notice says so");
}

STORY(a_write_without_a_time_to_live_makes_an_entry_permanent)
{
    start_with(c, 2, with_store);
    (void)put_ttl(c, n1, "k", text("v"), 10000, 1);
    expect_all_have_within(c, seconds(5), 1, 2, "k", "v");
    put(c, n2, "k", "v");
    advance(c, seconds(30));
    expect(c, all_have(c, 1, 2, "k", "v"), "it stays");
}

static void put_large_values(struct story *c, unsigned count)
{
    uint8_t value[4000];
    uint32_t noise = 1;
    for (unsigned i = 0; i < count; i++) {
        char key[24];
        for (size_t k = 0; k < sizeof value; k++) {
            noise = noise * 1664525U + 1013904223U;
            value[k] = (uint8_t)(noise >> 24);
        }
        snprintf(key, sizeof key, "large/%u", i);
        put_ttl(c, n1, key, (struct hearsay_bytes){value, sizeof value}, 0, 1);
    }
    advance(c, seconds(90));
}

static void with_100_kb_of_repair(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->repair_bytes_per_second = 100000;
}

STORY(the_limit_of_repair_covers_large_values)
{
    start_apart_with(c, 2, with_100_kb_of_repair);
    put_large_values(c, 500);
    join(c, n2, n1);
    expect(c, expect_equal_within(c, seconds(40), 1, 2) > seconds(15), "2 MB take about 20 s");
}

static void with_a_small_second_site(struct story *c, struct hearsay_options *o, unsigned number)
{
    static const struct hearsay_tag zones[] = {{"zone", "a"}, {"zone", "b"}};
    with_store(c, o, number);
    o->site_tag = "zone";
    o->tags = &zones[number > 4];
    o->tag_count = 1;
}

STORY(a_new_node_fills_its_store_from_its_own_site)
{
    start_with(c, 5, with_a_small_second_site);
    put_large_values(c, 500);
    uint64_t before = sum_of(c, 1, 4, offsetof(struct hearsay_counters, bytes_to_other_sites));
    start_apart_with(c, 1, with_a_small_second_site);
    join(c, n6, n1);
    expect_equal_within(c, seconds(20), 1, 6);
    uint64_t crossed = sum_of(c, 1, 4, offsetof(struct hearsay_counters, bytes_to_other_sites)) - before;
    expect(c, crossed < 200000, "little of the 2 MB crosses, but %llu bytes did", (unsigned long long)crossed);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
