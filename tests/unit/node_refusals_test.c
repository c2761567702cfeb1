/* SPDX-License-Identifier: MIT
 *
 * Public calls of the core refuse what they cannot do with the right error, and full tables refuse more without losing what they hold.
 * tests/embed/errors_test.c has missing pointers and the texts of errors.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "../lib/neighbours.h"
#include "core/items/inventory.h"
#include <hearsay/items.h>
#include <hearsay/lifecycle.h>
#include <hearsay/sets.h>

#include <stdio.h>

#define AT n.node, n.now
#define GIVES(call, err) assert_string_equal(hearsay_err_text(call), hearsay_err_text(err))
#define EVERYWHERE ((struct hearsay_range){0, UINT64_MAX})

static struct neighbours n;

static void ignore(struct neighbours *neighbours, const struct hearsay_output *output)
{
    (void)neighbours, (void)output;
}

/* Each test changes the options that it needs, and starts the node. */
static int prepare(void **)
{
    neighbours_init(&n, ignore);
    return 0;
}

static int finish(void **)
{
    return neighbours_stop(&n) ? 0 : -1;
}

static const char *item_id(unsigned number)
{
    static char id[HEARSAY_ITEM_ID_DIGITS + 1];
    (void)snprintf(id, sizeof id, "1%063x", number);
    return id;
}

/* ---- parts that are off ---- */

static void calls_of_the_store_need_a_store(void **)
{
    n.options.store = 0;
    neighbours_start(&n);

    struct hearsay_bytes key = hearsay_string("key");
    GIVES(hearsay_put(AT, key, key, 0, 1, NULL), HEARSAY_ERR_STORE_OFF);
    GIVES(hearsay_delete(AT, key, 1, NULL), HEARSAY_ERR_STORE_OFF);
    GIVES(hearsay_store_load(n.node, &(struct hearsay_entry){.key = key}), HEARSAY_ERR_STORE_OFF);
    GIVES(hearsay_store_load_meeting(AT, &(struct hearsay_meeting){0}), HEARSAY_ERR_STORE_OFF);
    GIVES(hearsay_store_tune(AT, HEARSAY_PUSH, 1, 1000), HEARSAY_ERR_STORE_OFF);
    GIVES(hearsay_store_set_eager(AT, false), HEARSAY_ERR_STORE_OFF);
    GIVES(hearsay_repair(AT, NULL, NULL), HEARSAY_ERR_STORE_OFF);
    assert_false(hearsay_get(n.node, key, &(struct hearsay_entry){0}));
    assert_false(hearsay_compact_store(n.node));
}

static void calls_of_items_need_the_option(void **)
{
    neighbours_start(&n);

    GIVES(hearsay_item_add(AT, item_id(1), 1, NULL, 0, false), HEARSAY_ERR_ITEMS_OFF);
    GIVES(hearsay_item_accept(AT, item_id(1)), HEARSAY_ERR_ITEMS_OFF);
    GIVES(hearsay_item_drop(AT, item_id(1), HEARSAY_DROP_UNWANTED), HEARSAY_ERR_ITEMS_OFF);
    GIVES(hearsay_item_set_extended(AT, HEARSAY_ITEM_NOTICES), HEARSAY_ERR_ITEMS_OFF);
    GIVES(hearsay_item_set_clock(AT, NEIGHBOURS_NOON), HEARSAY_ERR_ITEMS_OFF);
    GIVES(hearsay_item_fallback(AT, "app", "x", 1), HEARSAY_ERR_ITEMS_OFF);
    GIVES(hearsay_piece_done(AT, 1, true, NULL, 0), HEARSAY_ERR_ITEMS_OFF);

    uint64_t unix_ms = 1;
    assert_int_equal(hearsay_item_time(AT, &unix_ms), HEARSAY_CLOCK_OWN);
    assert_int_equal(unix_ms, 0);
    assert_int_equal(hearsay_item_latest_time(AT), 0);
    assert_int_equal(hearsay_item_pieces(n.node, item_id(1)), 0);
}

static void memberlist_alone_has_no_calls_of_serf_or_hearsay(void **)
{
    hearsay_options_memberlist(&n.options);
    neighbours_start(&n);

    GIVES(hearsay_force_leave(AT, "n2", false), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_send_event(AT, "deploy", NULL, 0, false), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_set_tags(AT, NULL, 0), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_set_report(AT, hearsay_string("fine")), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_query(AT, &(struct hearsay_question){.name = "load"}, NULL), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_query_keys(AT, HEARSAY_KEYS_LIST, NULL, 0, NULL), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_send_large_event(AT, "deploy", NULL, 0), HEARSAY_ERR_UNANNOUNCED);
    GIVES(hearsay_set_open(AT, &(struct hearsay_set_options){.name = "orders", .range = EVERYWHERE}, &(uint32_t){0}),
          HEARSAY_ERR_UNANNOUNCED);

    GIVES(hearsay_broadcast(AT, "", 0), HEARSAY_ERR_TOO_LARGE);
    GIVES(hearsay_set_local_state(AT, NULL, 1), HEARSAY_ERR_NULL);
    GIVES(hearsay_set_local_state(AT, "", HEARSAY_LOCAL_STATE_MAX + 1), HEARSAY_ERR_TOO_LARGE);
}

/* ---- wrong arguments ---- */

static void names_addresses_and_numbers_are_checked(void **)
{
    neighbours_start(&n);

    struct hearsay_address address = neighbour_address(2);
    GIVES(hearsay_force_leave(AT, "", false), HEARSAY_ERR_NAME);
    GIVES(hearsay_remember(AT, NULL, &address), HEARSAY_ERR_NAME);
    GIVES(hearsay_remember(AT, "n2", &(struct hearsay_address){.size = 5}), HEARSAY_ERR_ADDRESS);
    GIVES(hearsay_send_event(AT, NULL, NULL, 0, false), HEARSAY_ERR_NAME);
    GIVES(hearsay_query(AT, &(struct hearsay_question){.name = NULL}, NULL), HEARSAY_ERR_NAME);
    GIVES(hearsay_query_keys(AT, HEARSAY_KEYS_USE, &(struct hearsay_key){.size = 17}, 0, NULL), HEARSAY_ERR_KEY);
    GIVES(hearsay_send_reliable(AT, "n1", NULL, 1, NULL), HEARSAY_ERR_NULL);
    GIVES(hearsay_repair(AT, "n2", NULL), HEARSAY_ERR_UNKNOWN_MEMBER);

    GIVES(hearsay_broadcast(AT, "x", 1), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_set_meta(AT, hearsay_string("x")), HEARSAY_ERR_PERSONALITY);
    GIVES(hearsay_set_local_state(AT, "x", 1), HEARSAY_ERR_PERSONALITY);

    GIVES(hearsay_check_action(n.node, HEARSAY_ACTION_SERVE + 1), HEARSAY_ERR_OPTION);
    GIVES(hearsay_add_seeds(AT, HEARSAY_SEEDS_SNAPSHOT + 1, 1, false, false, NULL), HEARSAY_ERR_OPTION);
    hearsay_seed_resolved(AT, &(struct hearsay_resolved_seed){.target_count = 1});
    assert_int_equal(hearsay_counters(n.node)->drop_malformed, 1);
}

static void a_restore_needs_its_sender_first(void **)
{
    neighbours_start(&n);

    struct hearsay_bytes payload = hearsay_string("v2");
    GIVES(hearsay_restore_sender(AT, "", 2, 1, 0), HEARSAY_ERR_NAME);
    GIVES(hearsay_restore_sender(AT, "n2", 2, 0, 0), HEARSAY_ERR_OPTION);
    GIVES(hearsay_restore_event(AT, 1, 1, 0, "deploy", payload, false), HEARSAY_ERR_OPTION);

    GIVES(hearsay_restore_sender(AT, "n2", 2, 1, 0), HEARSAY_OK);
    GIVES(hearsay_restore_event(AT, 0, 1, 0, "deploy", payload, false), HEARSAY_ERR_OPTION);
    GIVES(hearsay_restore_event(AT, 1, 1, 0, NULL, payload, false), HEARSAY_ERR_NULL);
}

static void items_and_tickets_must_be_known(void **)
{
    n.options.items = 1;
    neighbours_start(&n);

    GIVES(hearsay_item_add(AT, "1f", 1, NULL, 0, false), HEARSAY_ERR_UNKNOWN_ITEM);
    GIVES(hearsay_item_add(AT, item_id(1), HEARSAY_ITEM_MAX + 1, NULL, 0, false), HEARSAY_ERR_TOO_LARGE);
    GIVES(hearsay_item_add(AT, item_id(1), 1, NULL, 1, false), HEARSAY_ERR_NULL);
    GIVES(hearsay_item_accept(AT, item_id(1)), HEARSAY_ERR_UNKNOWN_ITEM);
    GIVES(hearsay_item_drop(AT, item_id(1), HEARSAY_DROP_UNWANTED), HEARSAY_ERR_UNKNOWN_ITEM);
    GIVES(hearsay_item_set_extended(AT, item_id(1)), HEARSAY_ERR_UNKNOWN_ITEM);
    GIVES(hearsay_item_fallback(AT, "app", NULL, 1), HEARSAY_ERR_NULL);
    GIVES(hearsay_piece_done(AT, 1, true, NULL, 0), HEARSAY_ERR_UNKNOWN_ITEM);
    GIVES(hearsay_piece_done(AT, 1, true, NULL, 1), HEARSAY_ERR_NULL);
}

static void a_closed_set_is_unknown(void **)
{
    neighbours_start(&n);

    uint32_t set;
    GIVES(hearsay_set_open(AT, NULL, &set), HEARSAY_ERR_NULL);
    GIVES(hearsay_set_open(AT, &(struct hearsay_set_options){.name = "orders", .range = EVERYWHERE}, &set), HEARSAY_OK);
    GIVES(hearsay_set_rescan(AT, set, (struct hearsay_range){2, 1}), HEARSAY_ERR_RANGE);
    GIVES(hearsay_set_answer(AT, set, NULL, 1, true), HEARSAY_ERR_NULL);
    GIVES(hearsay_set_stats(n.node, set, NULL), HEARSAY_ERR_NULL);
    GIVES(hearsay_set_save(n.node, set, NULL, 0, &(size_t){0}), HEARSAY_ERR_BUSY);
    GIVES(hearsay_set_close(AT, set), HEARSAY_OK);

    GIVES(hearsay_set_close(AT, set), HEARSAY_ERR_UNKNOWN_SET);
    GIVES(hearsay_set_change(AT, set, 1, 0, 1, 0), HEARSAY_ERR_UNKNOWN_SET);
    GIVES(hearsay_set_rescan(AT, set, EVERYWHERE), HEARSAY_ERR_UNKNOWN_SET);
    GIVES(hearsay_set_answer(AT, set, NULL, 0, true), HEARSAY_ERR_UNKNOWN_SET);
    GIVES(hearsay_set_stats(n.node, set, &(struct hearsay_set_stats){0}), HEARSAY_ERR_UNKNOWN_SET);
    GIVES(hearsay_set_save(n.node, set, NULL, 0, &(size_t){0}), HEARSAY_ERR_UNKNOWN_SET);
}

static void each_state_has_its_word(void **)
{
    neighbours_start(&n);

    assert_string_equal(hearsay_state_text(hearsay_get_state(n.node)), "alone");
    GIVES(hearsay_leave(AT), HEARSAY_OK);
    assert_string_equal(hearsay_state_text(hearsay_get_state(n.node)), "leaving");

    assert_string_equal(hearsay_state_text(HEARSAY_STATE_JOINING), "joining");
    assert_string_equal(hearsay_state_text(HEARSAY_STATE_MEMBER), "member");
    assert_string_equal(hearsay_state_text(HEARSAY_STATE_REFUSED), "refused");
    assert_string_equal(hearsay_state_text(HEARSAY_STATE_EVICTED), "evicted");
    assert_string_equal(hearsay_state_text(HEARSAY_STATE_EVICTED + 1), "unknown");
}

/* ---- full tables ---- */

static void members_beyond_members_max_are_counted_and_dropped(void **)
{
    n.options.members_max = 3;
    neighbours_start(&n);
    for (unsigned number = 2; number <= 5; number++) {
        neighbour_appears(&n, number);
    }

    struct hearsay_stats stats;
    hearsay_get_stats(n.node, &stats);
    assert_int_equal(stats.alive, 3);
    assert_true(hearsay_find_member(n.node, "n3", &(struct hearsay_member){0}));
    assert_false(hearsay_find_member(n.node, "n4", &(struct hearsay_member){0}));
    assert_true(hearsay_counters(n.node)->drop_members_full >= 2);
}

static void only_dropped_items_make_room_in_a_full_inventory(void **)
{
    n.options.items = 1;
    neighbours_start(&n);
    for (unsigned number = 0; number < INVENTORY_MAX; number++) {
        GIVES(hearsay_item_add(AT, item_id(number), 1, "\1", 1, false), HEARSAY_OK);
        neighbours_take(&n);
    }

    GIVES(hearsay_item_add(AT, item_id(INVENTORY_MAX), 1, "\1", 1, false), HEARSAY_ERR_NO_MEMORY);
    assert_int_equal(hearsay_counters(n.node)->drop_items_full, 1);

    GIVES(hearsay_item_drop(AT, item_id(7), HEARSAY_DROP_UNWANTED), HEARSAY_OK);
    GIVES(hearsay_item_add(AT, item_id(INVENTORY_MAX), 1, "\1", 1, false), HEARSAY_OK);
    for (unsigned number = 0; number <= INVENTORY_MAX; number++) {
        assert_int_equal(hearsay_item_pieces(n.node, item_id(number)), number != 7);
    }
}

static void a_closed_set_makes_room_for_another(void **)
{
    neighbours_start(&n);

    uint32_t set;
    struct hearsay_set_options options = {.name = "orders", .expected_rows = 1};
    for (unsigned i = 0; i < HEARSAY_SETS_MAX; i++) {
        GIVES(hearsay_set_open(AT, &options, &set), HEARSAY_OK);
        options.range = (struct hearsay_range){i + 1, i + 1};
    }

    GIVES(hearsay_set_open(AT, &options, &(uint32_t){0}), HEARSAY_ERR_TOO_LARGE);
    GIVES(hearsay_set_close(AT, set), HEARSAY_OK);
    GIVES(hearsay_set_open(AT, &options, &set), HEARSAY_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, prepare, finish)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(calls_of_the_store_need_a_store),
        TEST(calls_of_items_need_the_option),
        TEST(memberlist_alone_has_no_calls_of_serf_or_hearsay),
        TEST(names_addresses_and_numbers_are_checked),
        TEST(a_restore_needs_its_sender_first),
        TEST(items_and_tickets_must_be_known),
        TEST(a_closed_set_is_unknown),
        TEST(each_state_has_its_word),
        TEST(members_beyond_members_max_are_counted_and_dropped),
        TEST(only_dropped_items_make_room_in_a_full_inventory),
        TEST(a_closed_set_makes_room_for_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
