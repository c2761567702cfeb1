/* SPDX-License-Identifier: MIT
 *
 * Counters and gauges through the C interface. tests/totals has their rules.
 */
#include "world.h"

#include <hearsay/totals_uv.h>

static struct told *start_with_store(struct world *w, int n, const char *name, const char *bind)
{
    struct hearsay_uv_options options;
    world_options(w, n, &options, name, bind);
    options.node.store = 1;
    return world_start(w, n, &options);
}

static struct hearsay_total sessions_at(const struct told *told)
{
    struct hearsay_total total;
    assert_int_equal(hearsay_uv_read_gauge(told->uv, "sessions", &total), HEARSAY_OK);
    return total;
}

static int64_t logins_at(const struct told *told)
{
    struct hearsay_total total;
    assert_int_equal(hearsay_uv_read_counter(told->uv, "logins", &total), HEARSAY_OK);
    return total.total;
}

static void a_leave_ends_the_share_of_a_gauge_but_not_that_of_a_counter(void **state)
{
    struct world *w = *state;
    struct told *a = start_with_store(w, 0, "a", "127.44.4.1:0"), *b = start_with_store(w, 1, "b", "127.44.4.2:0");
    world_join(b, a);

    assert_int_equal(hearsay_uv_set_gauge(a->uv, "sessions", 3), HEARSAY_OK);
    assert_int_equal(hearsay_uv_set_gauge(b->uv, "sessions", 9), HEARSAY_OK);
    assert_int_equal(hearsay_uv_set_gauge(b->uv, "sessions", 4), HEARSAY_OK);
    assert_int_equal(hearsay_uv_add(a->uv, "logins", 3, 0), HEARSAY_OK);
    assert_int_equal(hearsay_uv_add(b->uv, "logins", 9, 0), HEARSAY_OK);

    world_until(w, sessions_at(a).total == 7 && logins_at(a) == 12);
    struct hearsay_total both = sessions_at(a);
    assert_true(both.shares == 2 && both.least == 3 && both.most == 4);

    assert_int_equal(hearsay_uv_leave(b->uv), HEARSAY_OK);
    world_until(w, sessions_at(a).total == 3);
    assert_int_equal(logins_at(a), 12);
}

static void a_gauge_ends_with_a_delete_or_its_time_to_live(void **state)
{
    struct world *w = *state;
    struct told *a = start_with_store(w, 0, "a", "127.44.4.1:0"), *b = start_with_store(w, 1, "b", "127.44.4.2:0");
    world_join(b, a);

    assert_int_equal(hearsay_uv_set_gauge(b->uv, "sessions", 4), HEARSAY_OK);
    world_until(w, sessions_at(a).total == 4);
    assert_int_equal(hearsay_uv_delete_gauge(b->uv, "sessions"), HEARSAY_OK);
    assert_int_equal(sessions_at(b).shares, 0);

    assert_int_equal(hearsay_uv_set_gauge_with_ttl(a->uv, "sessions", 3, 50), HEARSAY_OK);
    assert_int_equal(sessions_at(a).total, 7);
    world_until(w, sessions_at(a).shares == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_leave_ends_the_share_of_a_gauge_but_not_that_of_a_counter, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_gauge_ends_with_a_delete_or_its_time_to_live, world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
