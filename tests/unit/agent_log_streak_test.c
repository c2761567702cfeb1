/* SPDX-License-Identifier: MIT
 *
 * Which series of failures count as lasting, and when they are over.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <cmocka.h>

#include "agent/log/streak.h"

static struct streak series(unsigned count, uint64_t pause_ms)
{
    struct streak streak = {0};
    for (unsigned i = 0; i < count; i++) {
        streak_add(&streak, 1000 + i * pause_ms);
    }
    return streak;
}

static bool lasts(unsigned count, uint64_t pause_ms)
{
    struct streak streak = series(count, pause_ms);
    return streak_is_lasting(&streak, 5);
}

static void a_streak_needs_half_a_minute_and_enough_failures(void **)
{
    assert_true(lasts(31, 1000));
    assert_false(lasts(30, 1000));
    assert_false(lasts(10000, 1));

    assert_true(lasts(5, 15000));
    assert_false(lasts(4, 15000));
}

static void a_burst_counts_once(void **)
{
    struct streak streak = series(20, 1);
    streak_add(&streak, 20000);
    streak_add(&streak, 40000);
    assert_true(streak_is_lasting(&streak, 3));
    assert_false(streak_is_lasting(&streak, 4));
}

static void a_long_pause_starts_it_anew(void **)
{
    assert_false(lasts(100, 26000));

    struct streak streak = series(60, 1000);
    streak_add(&streak, streak.last_ms + 26000);
    assert_false(streak_is_lasting(&streak, 1));
}

static void slow_clients_get_more_time_to_fail_again(void **)
{
    struct streak quick = series(60, 500), slow = series(5, 10000), slowest = series(5, 20000);
    assert_int_equal(streak_patience_ms(&quick), 10000);
    assert_int_equal(streak_patience_ms(&slow), 20000);
    assert_int_equal(streak_patience_ms(&slowest), 25000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_streak_needs_half_a_minute_and_enough_failures),
        cmocka_unit_test(a_burst_counts_once),
        cmocka_unit_test(a_long_pause_starts_it_anew),
        cmocka_unit_test(slow_clients_get_more_time_to_fail_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
