/* SPDX-License-Identifier: MIT
 *
 * The marks of a long list of instances are sorted by round trip, node and id, whatever the ids from other members contain.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/ops/ops.h"
#include "core/base/bytes.h"

static void marks_are_sorted_also_if_an_id_has_a_nul(void **state)
{
    static const char *const sorted[] = {"near", "a", "a", "b", "c", "far"};
    const struct hearsay_service services[] = {
        {.node = "far", .id = bytes_of("web", 3), .rtt = 1},
        {.node = "b", .id = bytes_of("we\0b", 4)},
        {.node = "a", .id = bytes_of("web", 3)},
        {.node = "c"},
        {.node = "near", .rtt = -1},
        {.node = "a"},
    };
    struct listing rows = {0};
    struct text out = {0};
    (void)state;
    for (size_t i = 0; i < sizeof services / sizeof services[0]; i++) {
        ops_mark_instance(&rows, &services[i]);
    }
    ops_sort_instances(&rows);
    for (size_t i = 0; i < sizeof sorted / sizeof sorted[0]; i++) {
        rows.in_slice = 0; /* so that a slow machine ends no slice */
        assert_string_equal(listing_next(&rows, &out, NULL), sorted[i]);
    }
    assert_true(listing_is_over(&rows));
    listing_deinit(&rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(marks_are_sorted_also_if_an_id_has_a_nul)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
