/* SPDX-License-Identifier: MIT
 *
 * A duplicate filter: remembers when each hash was seen. It grows with the traffic, and forgets what is too old or too much whenever it
 * must make room. A zeroed one is empty.
 */
#ifndef HEARSAY_BASE_SEEN_H
#define HEARSAY_BASE_SEEN_H

#include "core/base/memory.h"

struct seen_filter {
    struct seen_cell {
        uint64_t hash, at;
        uint64_t number; /* counts the additions from 1; 0 = free */
    } * cells;
    uint32_t capacity, count;
    uint64_t added;
    uint64_t displaced_at; /* when the newest hash was seen that had to go before its time; 0 = none */
};

void seen_deinit(struct seen_filter *seen, const struct hearsay_allocator *memory);
/* NULL if the hash is unknown. */
const struct seen_cell *seen_find(const struct seen_filter *seen, uint64_t hash);
/* Makes room for one more. It keeps at least the last `most` hashes of the last keep_us. Returns false if memory is out. */
[[nodiscard]]
bool seen_reserve(struct seen_filter *seen, const struct hearsay_allocator *memory, uint64_t now, uint64_t keep_us, uint32_t most);
/* Adds or renews a hash. Room must be reserved. */
void seen_add(struct seen_filter *seen, uint64_t hash, uint64_t now);

#endif
