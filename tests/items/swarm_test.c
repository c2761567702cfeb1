/* SPDX-License-Identifier: MIT
 *
 * Items in virtual time: speed, waste, and members that lie, stall, crash or have no space. `items_swarm_test SEED` tries another seed.
 */
#include "sim/item_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define MIB UINT64_C(1048576)
#define SECOND UINT64_C(1000000)
#define RATE 1250000

static uint64_t seed = 1;
static struct item_cluster *c;

static void gather(uint32_t nodes)
{
    c = item_cluster_create(nodes, (struct world_options){.seed = seed, .link = {.latency_us = 1000, .bytes_per_second = 10 * RATE}});
}

static int scatter(void **)
{
    item_cluster_destroy(c);
    return 0;
}

static struct host *host(uint32_t seat)
{
    return c->cluster->seats[seat]->host;
}

static const struct hearsay_counters *counters(uint32_t seat)
{
    return hearsay_counters(host(seat)->node);
}

static void pass(uint64_t us)
{
    world_run(c->cluster->world, c->cluster->world->now + us);
}

static void everybody_fetches_each_byte_once_and_helps(void **)
{
    gather(16);
    assert_true(item_cluster_finish(c, item_cluster_send(c, 0, 8 * MIB + 1, false), 2 * SECOND + SECOND / 2));
    for (uint32_t seat = 1; seat < 16; seat++) {
        assert_in_range(item_cluster_bytes_in(c, seat), 8 * MIB, 8 * MIB * 101 / 100);
        assert_int_equal(counters(seat)->probes_failed, 0);
    }
    assert_in_range(c->disks[0].pieces_served, 64, 4 * 64);
    assert_in_range(c->packet_wait_max_us, 0, 100000);
}

static void a_long_link_is_filled(void **)
{
    c = item_cluster_create(2, (struct world_options){.seed = seed, .link = {.latency_us = 50000, .bytes_per_second = 10 * RATE}});
    assert_true(item_cluster_finish(c, item_cluster_send(c, 0, 16 * MIB, false), 3 * SECOND));
}

static void liars_and_stallers_only_delay(void **)
{
    uint64_t caught = 0;
    gather(16);
    for (uint32_t seat = 8; seat < 16; seat++) {
        c->disks[seat].conduct = seat % 2 == 0 ? ITEM_LYING : ITEM_STALLING;
    }
    assert_true(item_cluster_finish(c, item_cluster_send(c, 0, 4 * MIB, false), 15 * SECOND));
    for (uint32_t seat = 0; seat < 16; seat++) {
        caught += counters(seat)->drop_piece_bad;
    }
    assert_true(caught > 0);
}

static void a_slow_member_holds_nobody_back(void **)
{
    static const struct link slow = {.latency_us = 1000, .bytes_per_second = RATE / 4};
    gather(6);
    host(5)->link = &slow;
    host(5)->link_way = WAY_OUT;
    uint32_t item = item_cluster_send(c, 0, 4 * MIB, false);
    pass(6 * SECOND);
    for (uint32_t seat = 1; seat < 5; seat++) {
        assert_true(c->items[item].copies[seat].kept_at > 0);
    }
    assert_true(item_cluster_finish(c, item, 60 * SECOND));
}

static void transfers_continue_after_everybody_was_killed(void **)
{
    gather(4);
    uint32_t item = item_cluster_send(c, 0, 16 * MIB, false);
    pass(SECOND);
    for (uint32_t seat = 0; seat < 4; seat++) {
        item_cluster_crash(c, seat);
    }
    assert_in_range(item_cluster_bytes_in(c, 1), 3 * MIB, 14 * MIB);
    for (uint32_t seat = 4; seat-- > 0; pass(20 * SECOND)) {
        item_cluster_boot(c, seat);
    }
    assert_true(item_cluster_finish(c, item, 60 * SECOND));
    assert_in_range(item_cluster_bytes_in(c, 1), 16 * MIB, 17 * MIB + MIB / 2);
}

static void a_full_disk_and_a_long_absence_are_made_up_for(void **)
{
    gather(5);
    item_cluster_crash(c, 4);
    c->disks[3].is_full = true;
    for (uint32_t i = 0; i < 200; i++) {
        item_cluster_send(c, 0, i, false);
    }
    for (uint32_t i = 0; i < 200; i++) {
        assert_true(item_cluster_finish(c, i, 5 * SECOND));
    }
    item_cluster_crash(c, 0);
    pass(100 * SECOND);
    c->disks[3].is_full = false;
    item_cluster_boot(c, 4);
    for (uint32_t i = 0; i < 200; i++) {
        assert_true(item_cluster_finish(c, i, 120 * SECOND));
    }
}

static void invalid_items_stop_and_their_sender_is_asked_last(void **)
{
    gather(4);
    for (uint32_t seat = 1; seat < 4; seat++) {
        c->disks[seat].judges = true;
    }
    for (int i = 0; i < 4; i++) {
        assert_true(item_cluster_finish(c, item_cluster_send(c, 0, MIB / 2, true), 20 * SECOND));
    }
    pass(30 * SECOND);
    for (uint32_t seat = 1; seat < 4; seat++) {
        assert_int_equal(c->disks[seat].pieces_served, 0);
        assert_int_equal(counters(seat)->items_rejected, 4);
    }
    c->disks[0].pieces_served = 0;
    assert_true(item_cluster_finish(c, item_cluster_send(c, 1, 2 * MIB, false), 3 * SECOND));
    assert_int_equal(c->disks[0].pieces_served, 0);

    uint32_t own = item_cluster_send(c, 0, MIB, false);
    assert_false(item_cluster_finish(c, own, 2 * SECOND));
    assert_true(item_cluster_finish(c, own, 10 * SECOND));
}

static void wrong_calls_return_errors(void **)
{
    static const char id[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    gather(2);
    struct hearsay_node *node = host(0)->node;
    assert_int_equal(hearsay_item_add(node, 0, id, 1, NULL, 1, false), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_piece_done(node, 0, 1, true, NULL, 1), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_item_fallback(node, 0, "x", NULL, 1), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_item_add(node, 0, id, HEARSAY_ITEM_MAX + 1, NULL, 0, false), HEARSAY_ERR_TOO_LARGE);
    assert_int_equal(hearsay_item_add(node, 0, NULL, 1, NULL, 0, false), HEARSAY_ERR_UNKNOWN_ITEM);
    assert_int_equal(hearsay_item_accept(node, 0, id), HEARSAY_ERR_UNKNOWN_ITEM);
    assert_int_equal(hearsay_item_drop(node, 0, "x", HEARSAY_DROP_INVALID), HEARSAY_ERR_UNKNOWN_ITEM);
    assert_int_equal(hearsay_piece_done(node, 0, 1, true, NULL, 0), HEARSAY_ERR_UNKNOWN_ITEM);
}

int main(int argc, char **argv)
{
#define SWARM_TEST(name) cmocka_unit_test_teardown(name, scatter)
    const struct CMUnitTest tests[] = {
        SWARM_TEST(everybody_fetches_each_byte_once_and_helps),
        SWARM_TEST(a_long_link_is_filled),
        SWARM_TEST(liars_and_stallers_only_delay),
        SWARM_TEST(a_slow_member_holds_nobody_back),
        SWARM_TEST(transfers_continue_after_everybody_was_killed),
        SWARM_TEST(a_full_disk_and_a_long_absence_are_made_up_for),
        SWARM_TEST(invalid_items_stop_and_their_sender_is_asked_last),
        SWARM_TEST(wrong_calls_return_errors),
    };
    seed = argc > 1 ? strtoull(argv[1], NULL, 10) : seed;
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    if (failed != 0) {
        printf("replay: %s %llu\n", argv[0], (unsigned long long)seed);
    }
    return failed;
}
