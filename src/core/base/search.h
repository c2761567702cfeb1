/* SPDX-License-Identifier: MIT
 *
 * Searches in sorted arrays and in singly linked lists.
 */
#ifndef HEARSAY_BASE_SEARCH_H
#define HEARSAY_BASE_SEARCH_H

#include <stdint.h>

/* Moves the variable low to the first index below end for which is_before, an expression with `middle`, is false; or else to end. */
#define LOWER_BOUND(low, end, is_before)                                                                                                   \
    for (uint32_t high = (end); (low) < high;) {                                                                                           \
        uint32_t middle = (low) + (high - (low)) / 2;                                                                                      \
        if (is_before) {                                                                                                                   \
            (low) = middle + 1;                                                                                                            \
        } else {                                                                                                                           \
            high = middle;                                                                                                                 \
        }                                                                                                                                  \
    }

#endif
