/* SPDX-License-Identifier: MIT
 *
 * The hybrid logical clock, and the keyed hash under everything: does the clock never go back, does it refuse the future, does it know when
 * it is itself astray?
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "core/base/rng.h"
#include "core/base/siphash.h"
#include "core/store/clock/hlc.h"

#define DRIFT 10000
#define NOON 1700000000000u /* ms */

/* The vectors of the reference implementation: key 00..0f, input 00, 01, … of 0, 1, 7, 8, 15, 63 bytes. */
static void siphash_gives_the_published_vectors(void **state)
{
    (void)state;
    static const struct {
        size_t size;
        uint64_t narrow;
    } vectors[] = {{0, 0x726fdb47dd0e0e31u}, {1, 0x74f839c593dc67fdu},  {7, 0xab0200f58b01d137u},
                   {8, 0x93f5f5799a932462u}, {15, 0xa129ca6149be45e5u}, {63, 0x958a324ceb064572u}};
    uint8_t key[16], input[64];
    for (unsigned i = 0; i < 64; i++) {
        input[i] = (uint8_t)i;
        key[i % 16] = (uint8_t)(i % 16);
    }
    struct siphash_key k = siphash_key_of(key);
    for (size_t i = 0; i < sizeof vectors / sizeof vectors[0]; i++) {
        assert_true(siphash_of(&k, bytes_of(input, vectors[i].size)) == vectors[i].narrow);
    }
    /* 128 bits of the first 32 bytes: 7c 39 56 ca 5e ea fc 3e 36 3e 9d 55 65 46 eb 68 */
    struct digest wide =
        siphash_of_four(&k, bytes_get_le64(input), bytes_get_le64(input + 8), bytes_get_le64(input + 16), bytes_get_le64(input + 24));
    assert_true(wide.lo == 0x3efcea5eca56397cu && wide.hi == 0x68eb4665559d3e36u);
}

static void siphash_in_pieces_is_siphash_of_the_whole(void **state)
{
    (void)state;
    struct rng rng;
    struct siphash_key key = {{1, 2}};
    uint8_t bytes[200];
    rng_init(&rng, 1);
    for (unsigned i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)rng_next(&rng);
    }
    for (unsigned round = 0; round < 2000; round++) {
        size_t size = rng_below(&rng, sizeof bytes + 1);
        struct siphash s;
        siphash_begin(&s, &key);
        for (size_t at = 0, piece; at < size; at += piece) {
            piece = 1 + rng_below(&rng, size - at);
            siphash_add(&s, bytes + at, piece);
        }
        assert_true(siphash_end(&s) == siphash_of(&key, bytes_of(bytes, size)));
    }
}

static void the_clock_never_goes_back(void **state)
{
    (void)state;
    struct rng rng;
    struct hlc h;
    rng_init(&rng, 7);
    hlc_init(&h, DRIFT, 0);
    hlc_set_wall_clock(&h, 0, NOON);
    uint64_t now = 0, before = 0;
    for (unsigned i = 0; i < 20000; i++) {
        now += rng_below(&rng, 3000);
        switch (rng_below(&rng, 4)) {
        case 0:
            hlc_set_wall_clock(&h, now, NOON + now / 1000 - 3000 + rng_below(&rng, 6000));
            break;
        case 1:
            (void)hlc_witness(&h, now, hlc_of_ms(NOON + now / 1000 + rng_below(&rng, 20000)) + rng_below(&rng, 65536));
            break;
        default:
            break;
        }
        uint64_t next = hlc_next(&h, now);
        assert_true(next > before && hlc_now(&h, now) >= next);
        before = next;
    }
}

static void a_full_counter_carries_into_the_milliseconds(void **state)
{
    (void)state;
    struct hlc h;
    hlc_init(&h, DRIFT, 0);
    hlc_set_wall_clock(&h, 0, NOON);
    uint64_t first = hlc_next(&h, 0);
    assert_true(first == hlc_of_ms(NOON));
    for (unsigned i = 0; i < 65536; i++) {
        (void)hlc_next(&h, 0);
    }
    assert_true(h.last == hlc_of_ms(NOON + 1));
}

static void what_is_too_far_ahead_is_refused(void **state)
{
    (void)state;
    struct hlc h;
    hlc_init(&h, DRIFT, 0);
    assert_false(hlc_witness(&h, 0, hlc_of_ms(1))); /* without a clock there is nothing to judge by */
    hlc_set_wall_clock(&h, 5000000, NOON);
    assert_true(hlc_witness(&h, 5000000, hlc_of_ms(NOON + DRIFT)));
    assert_false(hlc_witness(&h, 5000000, hlc_of_ms(NOON + DRIFT + 1)));
    assert_true(h.last == hlc_of_ms(NOON + DRIFT));
    assert_true(hlc_witness(&h, 5001000, hlc_of_ms(NOON + DRIFT + 1)));
    assert_true(hlc_us_until(&h, 5001000, hlc_of_ms(NOON + DRIFT + 2)) == 1000u * (DRIFT + 1));
}

static void the_median_of_the_peers_tells_whose_clock_is_wrong(void **state)
{
    (void)state;
    struct hlc h;
    hlc_init(&h, DRIFT, 0);
    hlc_set_wall_clock(&h, 0, NOON);
    hlc_hear_wall_clock(&h, 0, 1, NOON + 3600000);
    assert_false(hlc_is_astray(&h)); /* one peer may itself be wrong */
    hlc_hear_wall_clock(&h, 0, 2, NOON + 100);
    hlc_hear_wall_clock(&h, 0, 3, NOON - 50);
    assert_false(hlc_is_astray(&h));
    hlc_set_wall_clock(&h, 0, NOON - 3600000); /* now we are */
    assert_true(hlc_is_astray(&h));
    assert_true(hlc_ms(hlc_now(&h, 0)) >= NOON - 50 && hlc_ms(hlc_now(&h, 0)) <= NOON + 100);
    assert_true(hlc_witness(&h, 0, hlc_of_ms(NOON + 5000))); /* judged by the peers' time */
    hlc_set_wall_clock(&h, 0, NOON);
    assert_false(hlc_is_astray(&h));
}

/* Epochs are 32 bits of seconds: beyond them the store's timer would be due for ever. */
static void a_clock_beyond_2106_stands_still(void **state)
{
    (void)state;
    const uint64_t end = (uint64_t)UINT32_MAX * 1000;
    struct hlc h;
    hlc_init(&h, DRIFT, UINT64_MAX);
    assert_true(hlc_ms(hlc_now(&h, 0)) < end);
    hlc_init(&h, DRIFT, 0);
    hlc_set_wall_clock(&h, 0, end - 5000);
    assert_true(hlc_ms(hlc_now(&h, 3600 * 1000000ull)) < end);
    hlc_set_wall_clock(&h, 0, NOON);
    hlc_hear_wall_clock(&h, 0, 1, 2 * end);
    hlc_hear_wall_clock(&h, 0, 2, 2 * end);
    assert_true(hlc_ms(hlc_now(&h, 0)) < end);
    hlc_hear_wall_clock(&h, 0, 1, end - 5000);
    hlc_hear_wall_clock(&h, 0, 2, end - 5000);
    assert_true(hlc_ms(hlc_now(&h, 3600 * 1000000ull)) < end);
    assert_true(hlc_us_until(&h, 0, hlc_of_ms(end)) > 0);
}

static void hear_two_peers(struct hlc *h, uint64_t at_ms, uint64_t behind_ms)
{
    hlc_hear_wall_clock(h, at_ms * 1000, 1, NOON + at_ms - behind_ms);
    hlc_hear_wall_clock(h, at_ms * 1000, 2, NOON + at_ms - behind_ms);
}

static void a_backlog_of_datagrams_says_nothing_about_clocks(void **state)
{
    (void)state;
    struct hlc h;
    hlc_init(&h, DRIFT, 0);
    hlc_set_wall_clock(&h, 0, NOON);
    hear_two_peers(&h, 1000, 0);
    hear_two_peers(&h, 31000, 29000);
    hear_two_peers(&h, 31100, 20000);
    assert_false(hlc_is_astray(&h));
    hear_two_peers(&h, 61000, 29000); /* the next one, with nothing fresh in between */
    assert_false(hlc_is_astray(&h));
    hear_two_peers(&h, 62000, 29000); /* the clocks were set back after all */
    assert_true(hlc_is_astray(&h));
}

static void a_clock_that_is_ahead_at_the_start_is_found_at_once(void **state)
{
    (void)state;
    struct hlc h;
    hlc_init(&h, DRIFT, 0);
    hlc_set_wall_clock(&h, 0, NOON);
    hear_two_peers(&h, 10, 15000);
    assert_true(hlc_is_astray(&h));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(siphash_gives_the_published_vectors), cmocka_unit_test(siphash_in_pieces_is_siphash_of_the_whole),
        cmocka_unit_test(the_clock_never_goes_back),           cmocka_unit_test(a_full_counter_carries_into_the_milliseconds),
        cmocka_unit_test(what_is_too_far_ahead_is_refused),    cmocka_unit_test(the_median_of_the_peers_tells_whose_clock_is_wrong),
        cmocka_unit_test(a_clock_beyond_2106_stands_still),
        cmocka_unit_test(a_backlog_of_datagrams_says_nothing_about_clocks),
        cmocka_unit_test(a_clock_that_is_ahead_at_the_start_is_found_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
