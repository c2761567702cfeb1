/* SPDX-License-Identifier: MIT
 *
 * Words for the tests of tables. Such a test visits every cell, and says what must hold there. A failure names the cell.
 */
#ifndef HEARSAY_TESTS_CELLS_H
#define HEARSAY_TESTS_CELLS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static char cell_name[120];

#define NAME_CELL(...) ((void)snprintf(cell_name, sizeof cell_name, __VA_ARGS__))

#define MUST(claim)                                                                                                                        \
    do {                                                                                                                                   \
        if (!(claim)) {                                                                                                                    \
            fail_msg("%s: false at %s", #claim, cell_name);                                                                                \
        }                                                                                                                                  \
    } while (0)

static inline bool implies(bool premise, bool conclusion)
{
    return !premise || conclusion;
}

/* Takes one coordinate, below `count`, from the number of a cell. */
static inline unsigned take_coordinate(unsigned *cell, unsigned count)
{
    unsigned coordinate = *cell % count;
    *cell /= count;
    return coordinate;
}

#endif
