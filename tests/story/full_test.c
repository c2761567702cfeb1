/* SPDX-License-Identifier: MIT
 *
 * A full store or disk is reported, draws little traffic, and recovers.
 */
#include "../lib/store_story.h"

#define MB 1000000U
#define OWN_KEYS 300
#define FIRST_OWN_KEY 1000000

static void with_small_n3(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_bytes_max_mib = number == 3 ? 1 : o->store_bytes_max_mib;
}

static void with_disk_on_n3(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = number == 3;
}

static void with_1000_entries(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_entries_max = 1000;
}

static void with_1000_entries_on_disk(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_1000_entries(c, o, number);
    o->store_durable = 1;
}

static void with_1_mib(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_bytes_max_mib = 1;
}

static void start_three(struct story *c, amend_options *amend)
{
    start_with(c, 3, amend);
    for (unsigned i = 1; i <= 3; i++) {
        host_of(c, n(i))->is_disk_sound = true;
    }
    advance(c, seconds(20));
}

static uint64_t sent_by_n1_and_n2(struct story *c)
{
    const struct host_traffic *a = &host_of(c, n1)->traffic;
    const struct host_traffic *b = &host_of(c, n2)->traffic;
    return a->packet_bytes_out + a->stream_bytes_out + b->packet_bytes_out + b->stream_bytes_out;
}

/* n3 writes some keys while it is cut off, and misses a backlog that it cannot store. */
static void return_to_backlog(struct story *c, amend_options *amend, unsigned bytes, unsigned size)
{
    start_three(c, amend);
    story_world(c)->options.link.bytes_per_second = 125 * MB;
    cut(c, n3, everyone);
    put_keys(c, n3, FIRST_OWN_KEY, OWN_KEYS, 100, ms(1));
    put_keys(c, n1, 0, bytes / size, size, ms(1));
    advance(c, seconds(60));

    host_of(c, n3)->is_disk_full = true;
    uint64_t before = sent_by_n1_and_n2(c);
    mend(c);
    advance(c, seconds(120));

    uint64_t rate = (sent_by_n1_and_n2(c) - before) / 120;
    expect(c, rate <= 200000, "n3 is sent at most 200 kB a second, not %llu", (unsigned long long)rate / 1000);
    expect_entries_within(c, 0, n1, bytes / size + OWN_KEYS);
    expect(c, !is_ready(c, n3), "n3 knows that it lacks entries");
}

static void free_the_disk(struct story *c)
{
    host_of(c, n3)->is_disk_full = false;
    expect_entries_within(c, seconds(20), n3, store_of(c, n1).entries);
}

/* The purge of a tombstone writes a deletion marker. If that counted as a missing entry, only a peer could end the wait. */
STORY(a_lone_node_is_ready_again_after_its_disk_was_full_during_a_purge)
{
    start_with(c, 1, with_disk);
    host_of(c, n1)->is_disk_sound = true;
    put_keys(c, n1, 0, 2, 100, ms(1));
    advance(c, seconds(3 * 86400)); /* until then, a lone node purges nothing */
    delete_key(c, n1, 0);
    advance(c, seconds(5));

    host_of(c, n1)->is_disk_full = true;
    advance(c, seconds(300));
    expect(c, store_of(c, n1).tombstones == 0 && store_of(c, n1).is_disk_failing, "the disk has failed during the purge");

    host_of(c, n1)->is_disk_full = false;
    advance(c, seconds(60));
    expect(c, is_ready(c, n1) && !store_of(c, n1).is_disk_failing, "n1 is ready");
}

STORY(a_full_disk_is_not_sent_a_small_backlog_again_and_again)
{
    return_to_backlog(c, with_disk_on_n3, 2 * MB, 200);
    free_the_disk(c);
}

STORY(a_full_disk_is_not_sent_a_large_backlog)
{
    return_to_backlog(c, with_disk_on_n3, 50 * MB, 20000);
    free_the_disk(c);
}

STORY(a_full_disk_fetches_no_large_values)
{
    return_to_backlog(c, with_disk_on_n3, 50 * MB, 500000);
    free_the_disk(c);
}

/* The size of the value stands for the health. */
static void publish_services(struct story *c, size_t size)
{
    static const uint8_t value[30000];
    for (char key[] = "_service/n1/a"; key[12] <= 'z'; key[12]++) {
        expect(c, hearsay_put(AT(n1), bytes_of_string(key), bytes_of(value, size), 0, 1, NULL) == HEARSAY_OK, "it publishes %s", key);
        host_drain(host_of(c, n1));
    }
}

static void expect_services_at_n3(struct story *c, size_t size)
{
    struct hearsay_entry entry;
    for (char key[] = "_service/n1/a"; key[12] <= 'z'; key[12]++) {
        bool is_new = hearsay_get(host_of(c, n3)->node, bytes_of_string(key), &entry) && entry.value.size == size;
        expect(c, is_new, "n3 has the new %s", key);
    }
}

static void miss_changes_of_health(struct story *c, size_t size)
{
    start_three(c, with_disk_on_n3);
    publish_services(c, size);
    put_keys(c, n1, FIRST_OWN_KEY, 2000, 100, ms(1));
    advance(c, seconds(10));

    host_of(c, n3)->is_disk_full = true;
    put_keys(c, n1, 0, 10000, 200, ms(1));
    cut(c, n3, everyone);
    publish_services(c, size + 4);
    advance(c, seconds(20));
    mend(c);
    advance(c, seconds(30));
    expect_services_at_n3(c, size + 4);
}

STORY(a_full_disk_gets_the_changes_of_health_that_it_has_missed)
{
    miss_changes_of_health(c, 4);
}

STORY(a_full_disk_gets_the_missed_changes_of_services_that_fit_no_datagram)
{
    miss_changes_of_health(c, 3000);
}

/* Such a service is only offered, and n3 has to fetch it. */
static void change_large_services_beside_full_n3(struct story *c, amend_options *amend, size_t size)
{
    start_three(c, amend);
    publish_services(c, size);
    advance(c, seconds(10));

    host_of(c, n3)->is_disk_full = true;
    put_keys(c, n1, 0, 1500, 1000, ms(1));
    advance(c, seconds(10));
    expect(c, store_of(c, n3).entries < store_of(c, n1).entries, "n3 has no room");

    publish_services(c, size + 900);
    advance(c, seconds(5));
    expect_services_at_n3(c, size + 900);
}

STORY(a_full_disk_sees_a_large_service_fail)
{
    change_large_services_beside_full_n3(c, with_disk_on_n3, 1500);
}

STORY(a_full_disk_sees_a_service_fail_that_is_too_large_for_a_feed)
{
    change_large_services_beside_full_n3(c, with_disk_on_n3, 20000);
}

STORY(a_full_store_sees_a_large_service_fail)
{
    change_large_services_beside_full_n3(c, with_small_n3, 1500);
}

STORY(a_full_store_sees_a_service_fail_that_is_too_large_for_a_feed)
{
    change_large_services_beside_full_n3(c, with_small_n3, 20000);
}

/* Watches n3 while keys and services keep changing. Returns the second at which it first reports its disk, or 0. */
static unsigned watch_the_disk(struct story *c, struct hearsay_problems *list, unsigned duration)
{
    for (unsigned second = 1; second <= duration; second++) {
        publish_services(c, second % 8);
        put_keys(c, n1, second, 1, 100, seconds(1));
        if (problem_of(list, host_of(c, n3), "disk-failing") != NULL) {
            return second;
        }
    }
    return 0;
}

/* Services do not wait for the disk, so their changes are no sign that it works. */
STORY(a_disk_that_hangs_is_reported_until_it_answers_and_its_node_stays_ready)
{
    struct hearsay_problems *list = hearsay_problems_create(NULL, NULL, NULL);
    start_three(c, with_disk_on_n3);
    host_of(c, n3)->disk_delay_us = (uint32_t)seconds(40);

    unsigned second = watch_the_disk(c, list, 30);
    expect(c, second >= 20, "n3 reports its disk after about 20 s, not %u", second);
    expect(c, !hearsay_problems_next(list, NULL)->kind->blocks_readiness, "the problem leaves it ready");

    host_of(c, n3)->disk_delay_us = 0;
    advance(c, seconds(25));
    expect(c, watch_the_disk(c, list, 30) == 0, "the problem ends");
    hearsay_problems_destroy(list);
}

STORY(a_slow_disk_and_a_paused_process_are_no_hanging_disk)
{
    struct hearsay_problems *list = hearsay_problems_create(NULL, NULL, NULL);
    start_three(c, with_disk_on_n3);
    host_of(c, n3)->disk_delay_us = (uint32_t)seconds(8);
    expect(c, watch_the_disk(c, list, 60) == 0, "a slow disk is not reported");

    freeze(c, n3);
    advance(c, seconds(60));
    expect(c, problem_of(list, host_of(c, n3), "disk-failing") == NULL, "nor is the batch that was waiting during a pause");
    hearsay_problems_destroy(list);
}

STORY(a_full_store_is_not_sent_a_large_backlog)
{
    return_to_backlog(c, with_small_n3, 50 * MB, 1000);
}

STORY(a_full_store_fetches_no_large_values)
{
    return_to_backlog(c, with_small_n3, 50 * MB, 100000);
}

STORY(a_full_store_gets_the_deletes_that_it_has_missed)
{
    start_three(c, with_small_n3);
    put_keys(c, n1, 0, 1500, 1000, ms(1));
    advance(c, seconds(30));

    cut(c, n3, everyone);
    for (unsigned key = 0; key < 750; key++) {
        delete_key(c, n1, key);
    }
    advance(c, seconds(30));
    mend(c);
    expect_entries_within(c, seconds(30), n3, 750);
}

static void with_10000_entries(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_entries_max = 10000;
}

/* Both sides of a partition fill up with keys of their own, and n1 deletes some that both have. */
STORY(two_full_stores_get_each_others_deletes)
{
    struct hearsay_entry entry;
    start_with(c, 2, with_10000_entries);
    put_keys(c, n1, 0, 5000, 100, ms(1));
    advance(c, seconds(10));

    cut(c, n2, everyone);
    put_keys(c, n1, 10000, 5000, 500, 0);
    put_keys(c, n2, 20000, 5000, 500, 0);
    for (unsigned key = 0; key < 20; key++) {
        delete_key(c, n1, key);
    }
    advance(c, seconds(20));

    uint64_t before = sent_by_n1_and_n2(c);
    mend(c);
    advance(c, seconds(60));
    for (unsigned key = 0; key < 20; key++) {
        expect(c, !hearsay_get(host_of(c, n2)->node, key_number(key), &entry), "n2 has deleted key %u", key);
    }
    expect(c, sent_by_n1_and_n2(c) - before < UINT64_C(60) * 200000, "they send each other little");
}

STORY(a_requested_repair_with_a_full_member_ends)
{
    start_three(c, with_small_n3);
    put_keys(c, n1, 0, 1500, 1000, ms(1));
    advance(c, seconds(30));

    expect(c, hearsay_repair(AT(n1), "n3", NULL) == HEARSAY_OK, "the repair begins");
    host_drain(host_of(c, n1));
    expect_told_within(c, seconds(20), n1, HEARSAY_REPAIR_DONE, nobody);
}

STORY(writes_that_only_wait_for_the_disk_do_not_slow_repair_down)
{
    start_three(c, with_1000_entries_on_disk);
    crash(c, n3);
    put_keys(c, n1, 0, 990, 1000, ms(1));
    advance(c, seconds(30));

    host_of(c, n3)->disk_delay_us = 20000;
    restart(c, n3);
    join(c, n3, n1);
    expect_entries_within(c, seconds(5), n3, 990);
}

/* All three write at once, so each store gives its last places to other keys. Then all keys are deleted everywhere. */
static void overfill_and_delete(struct story *c, unsigned count, size_t key_size)
{
    char text[HEARSAY_KEY_MAX] = "";
    struct hearsay_bytes key = bytes_of(text, key_size);
    for (unsigned i = 0; i < count; i++) {
        memcpy(text, &i, sizeof i);
        (void)!hearsay_put(AT(n(1 + i % 3)), key, bytes_of(NULL, 0), 0, 1, NULL);
        host_drain(host_of(c, n(1 + i % 3)));
        advance(c, i % 30 == 29 ? ms(10) : 0);
    }
    advance(c, seconds(60));
    expect(c, !is_ready(c, n1), "the stores refuse each other's entries");

    for (unsigned i = 0; i < 3 * count; i++) {
        memcpy(text, &(unsigned){i / 3}, sizeof i);
        (void)!hearsay_delete(AT(n(1 + i % 3)), key, 1, NULL);
        host_drain(host_of(c, n(1 + i % 3)));
        advance(c, ms(10));
    }
    advance(c, seconds(600));

    for (unsigned i = 1; i <= 3; i++) {
        expect(c, is_ready(c, n(i)) && store_of(c, n(i)).tombstones == 0, "n%u is ready, and has purged", i);
        expect(c, try_put(c, n(i), i, 1000, 1) == HEARSAY_OK, "it takes a write");
    }
}

STORY(stores_with_too_many_entries_recover_after_deletes)
{
    start_three(c, with_1000_entries);
    overfill_and_delete(c, 1200, 8);
}

STORY(stores_with_too_many_bytes_recover_after_deletes)
{
    start_three(c, with_1_mib);
    overfill_and_delete(c, 2400, HEARSAY_KEY_MAX);
}

STORY(a_store_beyond_its_limit_takes_writes_that_add_nothing)
{
    start_three(c, with_small_n3);
    put_keys(c, n3, FIRST_OWN_KEY, 1000, 100, ms(1));
    for (unsigned key = 1; key < 1000; key++) {
        delete_key(c, n3, FIRST_OWN_KEY + key);
    }
    put_keys(c, n1, 0, 1500, 1000, ms(1));
    advance(c, seconds(10));

    expect(c, store_of(c, n3).bytes > 1U << 20, "its peers have taken it beyond the limit");
    expect(c, try_put(c, n3, FIRST_OWN_KEY, 100, 1) == HEARSAY_OK, "it renews a key");
    expect(c, try_put(c, n3, FIRST_OWN_KEY, 101, 1) == HEARSAY_ERR_STORE_FULL, "it refuses a larger value");
}

STORY(a_store_that_refuses_writes_is_reported_until_it_has_room)
{
    start_three(c, with_1000_entries_on_disk);
    put_keys(c, n1, 0, 1000, 10, ms(1));
    expect(c, !shows_problem_after(c, seconds(10), n1, "store-full", ""), "a store that has refused nothing is no problem");

    expect(c, try_put(c, n1, 1000, 10, 1) == HEARSAY_ERR_STORE_FULL, "it refuses a write");
    host_of(c, n1)->disk_delay_us = 400000000;
    put_keys(c, n1, 0, 1, 10, 0);
    expect(c, shows_problem_after(c, seconds(300), n1, "store-full", "1000 entries"), "five minutes later, beside a busy disk, it says so");

    host_of(c, n1)->disk_delay_us = 0;
    delete_key(c, n1, 1);
    expect(c, !shows_problem_after(c, seconds(600), n1, "store-full", ""), "the problem ends after the purge");
}

static void with_short_patience(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_disk(c, o, number);
    host_of(c, n(number))->is_disk_sound = true;
    o->store_entries_max = 100000;
    o->forget_after_ms = 600000;
    o->repair_bytes_per_second = 50000;
}

/* n3 and n4 delete all keys while they are apart from the others, and return after those have purged without them. */
STORY(two_that_return_with_old_deletes_do_not_purge_them_untold)
{
    enum { KEYS = 8000 };
    start_with(c, 4, with_short_patience);
    put_keys(c, n1, 0, KEYS + 1, 10, ms(10));
    advance(c, seconds(200));

    partition(c, n1 | n2, n3 | n4);
    for (unsigned key = 0; key < KEYS; key++) {
        delete_key(c, n3, key);
        advance(c, ms(10));
    }
    advance(c, seconds(30));
    switch_off(c, n3 | n4);
    advance(c, seconds(2000));

    restart(c, n3 | n4);
    join(c, n4, n3);
    advance(c, seconds(20));
    mend(c);
    join(c, n3, n1);
    advance(c, seconds(600));
    for (unsigned i = 1; i <= 4; i++) {
        expect_entries_within(c, 0, n(i), 1);
    }
}

/* n3 leaves for good. Then each job is written and deleted again, so the keys never need more room than at the start. */
static void expect_room_after_a_leave(struct story *c, amend_options *amend, unsigned keys, size_t size)
{
    start_three(c, amend);
    put_keys(c, n1, 0, keys, size, ms(1));
    advance(c, seconds(30));
    leave(c, n3);
    advance(c, seconds(5));
    switch_off(c, n3);

    unsigned refused = 0;
    for (unsigned job = FIRST_OWN_KEY; job < FIRST_OWN_KEY + 1500; job++, advance(c, seconds(8))) {
        if (try_put(c, n1, job, 8, 1) == HEARSAY_OK) {
            delete_key(c, n1, job);
        } else {
            refused++;
        }
    }
    expect(c, refused == 0, "the tombstones make room in time, but %u of 1500 writes are refused", refused);
}

STORY(tombstones_do_not_fill_the_last_entries_after_a_host_has_left)
{
    expect_room_after_a_leave(c, with_1000_entries, 800, 8);
}

STORY(tombstones_do_not_fill_the_last_bytes_after_a_host_has_left)
{
    expect_room_after_a_leave(c, with_1_mib, 103, 10080);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
