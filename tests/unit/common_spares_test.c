/* SPDX-License-Identifier: MIT
 *
 * Spare blocks come back empty, and only a bounded number of them is kept.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "common/spares.h"

static void spare_blocks_are_zeroed_and_bounded(void **)
{
    enum { SIZE = 40, COUNT = SPARES_MAX + 10 };
    static const uint8_t zeros[SIZE];
    struct spares spares = {0};
    void *blocks[COUNT];

    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < COUNT; i++) {
            blocks[i] = spares_take(&spares, SIZE);
            assert_memory_equal(blocks[i], zeros, SIZE);
            memset(blocks[i], 0xff, SIZE);
        }
        assert_int_equal(spares.count, 0);

        for (int i = 0; i < COUNT; i++) {
            spares_put(&spares, blocks[i]);
        }
        assert_int_equal(spares.count, SPARES_MAX);
    }
    spares_deinit(&spares);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(spare_blocks_are_zeroed_and_bounded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
