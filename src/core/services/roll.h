/* SPDX-License-Identifier: MIT
 *
 * A roll holds the catalog's nodes, instances or services. It keeps them in a dense array for iteration, with a hash table for lookups by
 * name. It never allocates, so its owner must reserve the room.
 */
#ifndef HEARSAY_SERVICES_ROLL_H
#define HEARSAY_SERVICES_ROLL_H

#include "core/base/table.h"

struct roll {
    void **at;
    uint32_t count, capacity;
    struct table names;
};

#define ROLL_FOLD_MAX 63 /* the longest name of a service */

/* Returns the name in lower case, because names of services ignore case, as in DNS. `folded` needs ROLL_FOLD_MAX bytes. */
static inline struct hearsay_bytes roll_fold(struct hearsay_bytes name, uint8_t *folded)
{
    if (name.size > ROLL_FOLD_MAX || bytes_are_missing(name)) {
        return name;
    }

    for (size_t i = 0; i < name.size; i++) {
        folded[i] = ascii_lower(name.data[i]);
    }
    return bytes_of(folded, name.size);
}

/* The owner must have reserved the room. */
static inline void roll_add(struct roll *roll, void *thing)
{
    roll->at[roll->count] = thing;
    table_insert(&roll->names, roll->count++);
}

static inline void *roll_find(const struct roll *roll, struct hearsay_bytes name)
{
    if (bytes_are_missing(name)) {
        return NULL;
    }

    uint32_t number = table_find(&roll->names, name);
    return number == TABLE_NONE ? NULL : roll->at[number];
}

/* The name must be present. The last element moves into the gap. */
static inline void roll_remove(struct roll *roll, struct hearsay_bytes name)
{
    uint32_t number = table_find(&roll->names, name), last = roll->count - 1;
    table_remove(&roll->names, number);
    if (number != last) {
        table_remove(&roll->names, last);
        roll->at[number] = roll->at[last];
        table_insert(&roll->names, number);
    }
    roll->count--;
}

#endif
