/* SPDX-License-Identifier: MIT
 *
 * Searches in arrays, and operations on linked lists. They are macros so that they work with any struct.
 */
#ifndef HEARSAY_BASE_SEARCH_H
#define HEARSAY_BASE_SEARCH_H

#include <hearsay/types.h>

/* Binary search. Moves the variable `low` to the first index below `end` for which is_before is false, or else to `end`. is_before is an
 * expression that uses the index `middle`. */
#define LOWER_BOUND(low, end, is_before)                                                                                                   \
    for (uint32_t high = (end); (low) < high;) {                                                                                           \
        uint32_t middle = (low) + (high - (low)) / 2;                                                                                      \
        if (is_before) {                                                                                                                   \
            (low) = middle + 1;                                                                                                            \
        } else {                                                                                                                           \
            high = middle;                                                                                                                 \
        }                                                                                                                                  \
    }

/* Takes an item of this struct out of a list that is linked by the member `link`, if it is there. */
#define LIST_UNLINK(tag, list, item, link)                                                                                                 \
    for (struct tag **place_ = &(list); *place_ != NULL; place_ = &(*place_)->link) {                                                      \
        if (*place_ == (item)) {                                                                                                           \
            *place_ = (item)->link;                                                                                                        \
            break;                                                                                                                         \
        }                                                                                                                                  \
    }

/* For lists that are linked by `next` and `previous`. */
#define LIST_PUSH(list, item)                                                                                                              \
    do {                                                                                                                                   \
        (item)->previous = NULL;                                                                                                           \
        (item)->next = (list);                                                                                                             \
        if ((list) != NULL) {                                                                                                              \
            (list)->previous = (item);                                                                                                     \
        }                                                                                                                                  \
        (list) = (item);                                                                                                                   \
    } while (0)
#define LIST_TAKE(list, item)                                                                                                              \
    do {                                                                                                                                   \
        *((item)->previous == NULL ? &(list) : &(item)->previous->next) = (item)->next;                                                    \
        if ((item)->next != NULL) {                                                                                                        \
            (item)->next->previous = (item)->previous;                                                                                     \
        }                                                                                                                                  \
    } while (0)

static inline bool is_among(const uint32_t *list, uint32_t count, uint32_t number)
{
    for (uint32_t i = 0; i < count; i++) {
        if (list[i] == number) {
            return true;
        }
    }
    return false;
}

#endif
