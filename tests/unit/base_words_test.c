/* SPDX-License-Identifier: MIT
 *
 * The words we wish C had: timers fire in order whatever happens to them, tables find what is in them and nothing else, chance is the same
 * everywhere.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "core/base/base64.h"
#include "core/base/rng.h"
#include "core/base/sketch.h"
#include "core/base/table.h"
#include "core/base/timers.h"

#include "allocator_counting.h"

#include <stdio.h>
#include <string.h>

#define MANY 500

static void timers_fire_in_order_of_time_though_set_and_cancelled_at_random(void **state)
{
    (void)state;
    static struct timer timers[MANY];
    struct timers heap = {NULL};
    struct rng rng;
    unsigned armed = 0, fired = 0;
    rng_init(&rng, 1);
    for (unsigned i = 0; i < 20 * MANY; i++) {
        struct timer *t = &timers[rng_below(&rng, MANY)];
        if (rng_below(&rng, 4) == 0) {
            timers_cancel(&heap, t);
        } else {
            timers_set(&heap, t, rng_below(&rng, 1000));
        }
    }
    for (unsigned i = 0; i < MANY; i++) {
        armed += timers[i].is_armed;
    }
    assert_true(armed > MANY / 2);
    uint64_t last = 0;
    while (timers_next(&heap) != UINT64_MAX) {
        uint64_t next = timers_next(&heap);
        assert_true(next >= last);
        assert_null(next == 0 ? NULL : timers_due(&heap, next - 1)); /* not before its time */
        struct timer *t = timers_due(&heap, next);
        assert_non_null(t);
        assert_false(t->is_armed);
        last = t->at;
        fired++;
    }
    assert_int_equal(fired, armed);
}

static char names[MANY][4];

static struct hearsay_bytes name_of(const void *owner, uint32_t number)
{
    (void)owner;
    return bytes_of_string(names[number]);
}

static void a_table_finds_exactly_what_was_put_in_and_not_taken_out(void **state)
{
    (void)state;
    struct allocator_counting counting = {0};
    struct hearsay_allocator memory = allocator_counting_of(&counting);
    struct table t;
    struct rng rng;
    bool is_in[MANY] = {false};
    rng_init(&rng, 2);
    table_init(&t, &memory, 42, name_of, NULL);
    for (unsigned i = 0; i < MANY; i++) {
        memcpy(names[i], (char[4]){(char)('a' + i / 26 % 26), (char)('a' + i % 26), (char)('a' + i / 676), 0}, 4);
    }
    assert_int_equal(table_find(&t, name_of(NULL, 0)), TABLE_NONE);
    for (unsigned i = 0; i < 20 * MANY; i++) {
        uint32_t number = (uint32_t)rng_below(&rng, MANY);
        if (is_in[number]) {
            table_remove(&t, number);
        } else {
            assert_true(table_reserve(&t));
            table_insert(&t, number);
        }
        is_in[number] = !is_in[number];
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < MANY; i++) {
        assert_int_equal(table_find(&t, name_of(NULL, i)), is_in[i] ? i : TABLE_NONE);
        count += is_in[i];
    }
    assert_int_equal(t.count, count);
    table_deinit(&t);
    assert_int_equal(counting.blocks, 0);
}

static void a_table_that_gets_no_memory_stays_as_it_was(void **state)
{
    (void)state;
    struct allocator_counting counting = {.fail_from = 2};
    struct hearsay_allocator memory = allocator_counting_of(&counting);
    struct table t;
    table_init(&t, &memory, 1, name_of, NULL);
    uint32_t count = 0;
    memcpy(names[0], "aaa", 4);
    while (table_reserve(&t)) {
        memcpy(names[count], (char[4]){'x', (char)('a' + count), 0, 0}, 4);
        table_insert(&t, count);
        count++;
    }
    assert_int_equal(count, 6); /* three quarters of eight */
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(table_find(&t, name_of(NULL, i)), i);
    }
    table_deinit(&t);
}

static char hosts[1000][16];
static unsigned looks;

static struct hearsay_bytes counted_host(const void *owner, uint32_t number)
{
    (void)owner;
    looks++;
    return bytes_of_string(hosts[number]);
}

static void numbered_names_do_not_crowd_a_table(void **state)
{
    (void)state;
    struct table t;
    table_init(&t, &memory_system, 12345, counted_host, NULL);
    for (uint32_t i = 0; i < 1000; i++) {
        (void)snprintf(hosts[i], sizeof hosts[i], "compute-%03u.eu", i);
        assert_true(table_reserve(&t));
        table_insert(&t, i);
    }

    looks = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        table_remove(&t, i);
        table_insert(&t, i);
    }
    assert_in_range(looks / 1000, 1, 15);
    table_deinit(&t);
}

/* The first values of xoshiro256** from the state 1, 2, 3, 4, as its authors' code gives them. */
static void chance_is_xoshiro256_starstar(void **state)
{
    (void)state;
    struct rng rng = {{1, 2, 3, 4}};
    assert_true(rng_next(&rng) == 11520);
    assert_true(rng_next(&rng) == 0);
    assert_true(rng_next(&rng) == 1509978240);
    assert_true(rng_next(&rng) == 1215971899390074240u);
}

static void chance_below_a_bound_favours_nobody(void **state)
{
    (void)state;
    struct rng rng;
    unsigned counts[10] = {0};
    rng_init(&rng, 7);
    for (unsigned i = 0; i < 100000; i++) {
        counts[rng_below(&rng, 10)]++;
    }
    for (unsigned i = 0; i < 10; i++) {
        assert_in_range(counts[i], 9600, 10400); /* four standard deviations */
    }
    assert_int_equal(rng_below(&rng, 0), 0);
    assert_int_equal(rng_below(&rng, 1), 0);
}

static void base64_is_that_of_rfc_4648(void **state)
{
    static const char *const pairs[][2] = {{"", ""},         {"f", "Zg=="},         {"fo", "Zm8="},        {"foo", "Zm9v"},
                                           {"foob", "Zm9vYg=="}, {"fooba", "Zm9vYmE="}, {"foobar", "Zm9vYmFy"}};
    static const char all[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    uint8_t bytes[48];
    char text[65];
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        base64_encode(text, (const uint8_t *)pairs[i][0], strlen(pairs[i][0]));
        assert_string_equal(text, pairs[i][1]);
        assert_int_equal(base64_decode(bytes_of_string(text), bytes, sizeof bytes), strlen(pairs[i][0]));
        assert_memory_equal(bytes, pairs[i][0], strlen(pairs[i][0]));
    }
    assert_int_equal(base64_decode(bytes_of_string(all), bytes, sizeof bytes), 48);
    base64_encode(text, bytes, 48);
    assert_string_equal(text, all);
}

static void base64_may_have_blanks_and_nothing_else(void **state)
{
    static const char *const bad[] = {"Z", "Zg", "Zg=", "Zg===", "Z===", "=", "Zh==", "Zm9=", "Zg==Zg==", "Zm-v", "Zm_v", "Zm\x7fv", "Zm\xc3v"};
    uint8_t bytes[4];
    (void)state;
    assert_int_equal(base64_decode(bytes_of_string(" Z\tm\r\n9 v\vYg =\f= \n"), bytes, sizeof bytes), 4);
    assert_memory_equal(bytes, "foob", 4);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(base64_decode(bytes_of_string(bad[i]), bytes, sizeof bytes), -1);
    }
    assert_int_equal(base64_decode(bytes_of("Zm9v\0", 5), bytes, sizeof bytes), -1);
    assert_int_equal(base64_decode(bytes_of_string("Zm9vYmE="), bytes, sizeof bytes), -1); /* no room */
}

static void two_sketches_give_the_facts_that_only_one_has(void **state)
{
    (void)state;
    unsigned whole = 0, few = 0, false_facts = 0;
    for (uint64_t seed = 1; seed <= 2000; seed++) {
        struct sketch sides[2] = {{0}, {0}}, both = {0};
        struct rng rng;
        uint64_t only[200], found[SKETCH_CELLS];
        rng_init(&rng, seed);
        unsigned width = seed % 2 == 0 ? SKETCH_WIDE : SKETCH_NARROW, count = (unsigned)rng_below(&rng, 4 * width), found_count = 0;
        for (unsigned i = 0; i < count + 100; i++) {
            uint64_t fact = sketch_fact(rng_next(&rng));
            sketch_toggle(&sides[i % 2], fact);
            sketch_toggle(&sides[1 - i % 2], i < count ? 0 : fact);
            only[i < count ? i : count] = fact;
        }
        sketch_fold(&both, &sides[0], width);
        sketch_fold(&both, &sides[1], width);
        bool is_whole = sketch_peel(&both, width, found, &found_count);
        assert_true((sides[0].sum == sides[1].sum) == (count == 0) && (!is_whole || found_count == count));
        for (unsigned i = 0, at = 0; i < found_count; i++, at = 0) {
            while (at < count && only[at] != found[i]) {
                at++;
            }
            assert_true(at < count || !is_whole);
            false_facts += at == count;
        }
        few += count <= width;
        whole += count <= width && is_whole;
    }
    assert_true(whole >= few * 9 / 10 && false_facts < 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_sketches_give_the_facts_that_only_one_has),
        cmocka_unit_test(timers_fire_in_order_of_time_though_set_and_cancelled_at_random),
        cmocka_unit_test(a_table_finds_exactly_what_was_put_in_and_not_taken_out),
        cmocka_unit_test(a_table_that_gets_no_memory_stays_as_it_was),
        cmocka_unit_test(numbered_names_do_not_crowd_a_table),
        cmocka_unit_test(chance_is_xoshiro256_starstar),
        cmocka_unit_test(chance_below_a_bound_favours_nobody),
        cmocka_unit_test(base64_is_that_of_rfc_4648),
        cmocka_unit_test(base64_may_have_blanks_and_nothing_else),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
