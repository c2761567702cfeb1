/* SPDX-License-Identifier: MIT
 *
 * Lists of structs that have the members `previous` and `next`. A list is a pointer to its first item, and `next` of the last is NULL.
 * `previous` of the first is the last, so each change takes constant time. An item is evaluated several times: pass a variable.
 */
#ifndef HEARSAY_AGENT_BASE_LINKED_H
#define HEARSAY_AGENT_BASE_LINKED_H

#define LINKED_PREPEND(list, item)                                                                                                         \
    do {                                                                                                                                   \
        (item)->next = (list);                                                                                                             \
        (item)->previous = (list) == NULL ? (item) : (list)->previous;                                                                     \
        if ((list) != NULL) {                                                                                                              \
            (list)->previous = (item);                                                                                                     \
        }                                                                                                                                  \
        (list) = (item);                                                                                                                   \
    } while (0)

#define LINKED_APPEND(list, item)                                                                                                          \
    do {                                                                                                                                   \
        if ((list) == NULL) {                                                                                                              \
            (list) = (item)->previous = (item);                                                                                            \
        }                                                                                                                                  \
        (item)->previous = (list)->previous;                                                                                               \
        (list)->previous = (item)->previous->next = (item);                                                                                \
        (item)->next = NULL;                                                                                                               \
    } while (0)

#define LINKED_REMOVE(list, item)                                                                                                          \
    do {                                                                                                                                   \
        ((item)->next != NULL ? (item)->next : (list))->previous = (item)->previous;                                                       \
        if ((item) == (list)) {                                                                                                            \
            (list) = (item)->next;                                                                                                         \
        } else {                                                                                                                           \
            (item)->previous->next = (item)->next;                                                                                         \
        }                                                                                                                                  \
    } while (0)

#endif
