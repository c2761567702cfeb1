/* SPDX-License-Identifier: MIT
 *
 * Anti-entropy among stores that are busy, slow, or tuned differently.
 */
#include "../lib/store_story.h"

static void start_stores(struct story *c, unsigned count, amend_options *amend)
{
    start_with(c, count, amend);
    for (unsigned i = 1; i <= count; i++) {
        host_of(c, n(i))->is_disk_sound = true;
    }
    advance(c, seconds(20));
}

static uint64_t bytes_sent_by(struct story *c, nodes who)
{
    return host_of(c, who)->traffic.packet_bytes_out + host_of(c, who)->traffic.stream_bytes_out;
}

/* ---- other rounds ---- */

static void tune(struct story *c, nodes who, uint32_t fanout, uint32_t interval_ms)
{
    expect(c, hearsay_store_tune(AT(who), HEARSAY_PUSH_PULL, fanout, interval_ms) == HEARSAY_OK, "it is tuned");
    host_drain(host_of(c, who));
}

STORY(a_member_with_slower_rounds_is_repaired_and_purges)
{
    start_stores(c, 5, with_store);
    put_keys(c, n1, 0, 2, 10, 0);
    tune(c, n3, 3, 10000);
    advance(c, seconds(120));

    cut(c, n3, everyone);
    put_keys(c, n1, 2, 2, 10, 0);
    delete_key(c, n1, 0);
    advance(c, seconds(200));
    mend(c);
    expect_entries_within(c, seconds(30), n3, 3);

    advance(c, seconds(400));
    expect(c, is_ready(c, n3) && store_of(c, n3).tombstones + store_of(c, n1).tombstones == 0, "it is ready, and the tombstone is gone");
}

STORY(equal_stores_with_other_rounds_are_not_reported_to_differ)
{
    start_stores(c, 5, with_store);
    tune(c, n5, 3, 2000);
    put_keys(c, n1, 0, 1, 10, 0);
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, !shows_problem_after(c, seconds(90), n(i), "store-differs", ""), "n%u reports no difference", i);
    }
}

static void with_slow_gossip(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_eager = 0;
    o->store_interval_ms = 3000;
}

/* The delay of sealing is then 18 s. */
STORY(members_with_slow_rounds_have_a_root_for_each_epoch)
{
    start_stores(c, 30, with_slow_gossip);
    for (unsigned second = 0; second < 40; second++) {
        uint64_t before = store_of(c, n1).root_epoch;
        advance(c, seconds(1));
        expect(c, second < 10 || store_of(c, n1).root_epoch <= before + 2, "it skips no epochs");
    }
}

static uint64_t repairs_among(struct story *c, unsigned count)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= count; i++) {
        sum += counters_of(c, n(i))->repairs;
    }
    return sum;
}

STORY(a_restart_starts_no_repairs_among_members_with_slow_rounds)
{
    start_stores(c, 20, with_slow_gossip);
    put_keys(c, n1, 1000, 1, 10, seconds(60));

    uint64_t before = repairs_among(c, 19);
    for (unsigned key = 0; key < 1000; key++) {
        if (key % 200 == 100) {
            crash(c, n(20));
            restart(c, n(20));
            join(c, n(20), n1);
        }
        put_keys(c, n(1 + key % 19), key, 1, 10, ms(100));
    }
    expect(c, repairs_among(c, 19) - before <= 15, "the others begin few repairs, not %u", (unsigned)(repairs_among(c, 19) - before));
}

/* ---- steady writes ---- */

STORY(steady_writes_do_not_stop_the_purge)
{
    start_stores(c, 2, with_store);
    for (unsigned key = 0; key < 5000; key++) {
        delete_key(c, n1, key);
    }

    for (unsigned i = 0; store_of(c, n1).tombstones == 5000; i++) {
        expect(c, i < 300000, "the purge begins within five minutes");
        put_keys(c, n1, 5000, 1, 8, ms(1));
    }
    for (unsigned i = 0; i < 1000; i++) {
        put_keys(c, n1, 5000, 1, 8, ms(1));
    }
    expect(c, store_of(c, n1).tombstones == 0, "it ends within a second");
}

/* Each job is deleted after so many further ones. */
static void run_queue(struct story *c, unsigned jobs, unsigned depth, span pause)
{
    put_keys(c, n1, jobs, 1, 10, seconds(15));
    for (unsigned job = 0; job < jobs; job++) {
        put_keys(c, n1, job, 1, 3000, pause);
        if (job >= depth) {
            delete_key(c, n1, job - depth);
        }
    }
}

STORY(large_values_that_are_deleted_at_once_are_no_failed_fetches)
{
    start_stores(c, 2, with_store);
    latency(c, ms(40), 0);
    run_queue(c, 15000, 4, ms(10));
    expect(c, is_ready(c, n1) && is_ready(c, n2), "both are ready");
}

static void with_small_values_on_n2(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_value_max = number == 2 ? 1000 : o->store_value_max;
}

STORY(a_member_that_gets_none_of_the_values_that_last_is_not_ready)
{
    start_apart_with(c, 1, with_store);
    advance(c, seconds(5));
    start_apart_with(c, 1, with_small_values_on_n2);
    join(c, n2, n1);
    run_queue(c, 200, 5, seconds(1));
    expect(c, !is_ready(c, n2), "it is not ready");
}

/* ---- slow disks ---- */

static void with_disk_on_n2(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = number == 2;
}

STORY(repair_does_not_outrun_a_slow_disk)
{
    enum { KEYS = 4000, SIZE = 40000 };
    start_with(c, 1, with_store);
    put_keys(c, n1, 0, KEYS, SIZE, 0);
    advance(c, seconds(30));

    start_apart_with(c, 1, with_disk_on_n2);
    host_of(c, n2)->is_disk_sound = true;
    host_of(c, n2)->disk_delay_us = 200000;
    join(c, n2, n1);
    expect_entries_within(c, seconds(60), n2, KEYS);
    expect(c, bytes_sent_by(c, n1) < (uint64_t)KEYS * SIZE * 11 / 10, "the values travel once");
}

/* n2 returns to 60 MB, and its disk hangs. */
static void request_repair_beside_hanging_disk(struct story *c, nodes leader, const char *peer)
{
    start_stores(c, 3, with_disk_on_n2);
    put_keys(c, n1, 10000, 1000, 10, ms(10));
    cut(c, n2, everyone);
    put_keys(c, n1, 0, 1200, 50000, ms(10));
    advance(c, seconds(30));

    host_of(c, n2)->disk_delay_us = 1000000000;
    mend(c);
    for (unsigned tries = 0; hearsay_repair(AT(leader), peer, NULL) != HEARSAY_OK; advance(c, ms(1))) {
        expect(c, tries++ < 60000, "the repair begins");
    }
    host_drain(host_of(c, leader));
    advance(c, seconds(10));

    uint64_t before = bytes_sent_by(c, n1) + bytes_sent_by(c, n3);
    cut(c, n3, everyone);
    put_keys(c, n1, 20000, 1, 10, seconds(30));
    mend(c);
    expect_entries_within(c, seconds(15), n3, store_of(c, n1).entries);
    expect(c, bytes_sent_by(c, n1) + bytes_sent_by(c, n3) - before < UINT64_C(30) * 200000, "the others send little");
}

STORY(a_requested_repair_does_not_flood_a_hanging_disk)
{
    request_repair_beside_hanging_disk(c, n1, "n2");
}

STORY(a_member_whose_disk_hangs_does_not_flood_itself)
{
    request_repair_beside_hanging_disk(c, n2, "n1");
}

STORY(members_that_wait_for_a_hanging_disk_still_repair_each_other)
{
    start_stores(c, 3, with_disk_on_n2);
    story_world(c)->options.link.bytes_per_second = 125000000;
    put_keys(c, n1, 100000, 12000, 10, 0);
    advance(c, seconds(10));
    cut(c, n2, everyone);
    put_keys(c, n1, 0, 70000, 600, 0);
    advance(c, seconds(40));

    host_of(c, n2)->disk_delay_us = 1000000000;
    mend(c);
    for (unsigned i = 1; i <= 3; i += 2) {
        for (unsigned tries = 0; hearsay_repair(AT(n(i)), "n2", NULL) != HEARSAY_OK; advance(c, ms(1))) {
            expect(c, tries++ < 60000, "the repair begins");
        }
        host_drain(host_of(c, n(i)));
    }
    advance(c, seconds(90));

    cut(c, n3, n1);
    put_keys(c, n1, 200000, 1, 10, seconds(60));
    mend(c);
    expect_entries_within(c, seconds(15), n3, store_of(c, n1).entries);
}

/* ---- clocks ---- */

/* All nodes write twice a second. */
static unsigned count_refusals(struct story *c, unsigned for_seconds)
{
    unsigned refused = 0;
    for (unsigned step = 0; step < 2 * for_seconds; step++) {
        for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
            refused += try_put(c, n(i), 0, 10, 1) != HEARSAY_OK;
        }
        advance(c, ms(500));
    }
    return refused;
}

STORY(busy_writers_notice_that_all_clocks_were_set_back)
{
    start_stores(c, 20, with_store);
    for (int64_t hours = 1; hours <= 5; hours++) {
        for (unsigned i = 1; i <= 20; i++) {
            host_set_clock_error(host_of(c, n(i)), -hours * 3600000);
        }
        (void)count_refusals(c, 20);
        expect(c, count_refusals(c, 5) == 0, "all nodes take writes after 20 s");
    }
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
