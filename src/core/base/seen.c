/* SPDX-License-Identifier: MIT
 *
 * A hash table with linear probing. When it is three quarters full, the hashes that stay move into a table of twice their number.
 */
#include "core/base/seen.h"

#define SEEN_LEAST 16

void seen_deinit(struct seen_filter *seen, const struct hearsay_allocator *memory)
{
    memory_free(memory, seen->cells);
    *seen = (struct seen_filter){0};
}

/* Returns the cell that holds the hash, or the free cell where it belongs. */
static struct seen_cell *cell_of_hash(const struct seen_filter *seen, uint64_t hash)
{
    uint32_t at = (uint32_t)(hash >> 16) % seen->capacity;
    while (seen->cells[at].number != 0 && seen->cells[at].hash != hash) {
        at = (at + 1) % seen->capacity;
    }
    return &seen->cells[at];
}

const struct seen_cell *seen_find(const struct seen_filter *seen, uint64_t hash)
{
    const struct seen_cell *cell = seen->count == 0 ? NULL : cell_of_hash(seen, hash);
    return cell != NULL && cell->number != 0 ? cell : NULL;
}

void seen_add(struct seen_filter *seen, uint64_t hash, uint64_t now)
{
    struct seen_cell *cell = cell_of_hash(seen, hash);
    seen->count += cell->number == 0;
    *cell = (struct seen_cell){hash, now, ++seen->added};
}

bool seen_reserve(struct seen_filter *seen, const struct hearsay_allocator *memory, uint64_t now, uint64_t keep_us, uint32_t most)
{
    if (seen->count < seen->capacity / 4 * 3) {
        return true;
    }

    uint32_t young = 0;
    for (uint32_t i = 0; i < seen->capacity && young < most; i++) {
        young += seen->cells[i].number != 0 && now - seen->cells[i].at < keep_us;
    }
    struct seen_filter next = {.capacity = 2 * young + SEEN_LEAST, .added = seen->added, .displaced_at = seen->displaced_at};
    next.cells = memory_zeros(memory, next.capacity * sizeof *next.cells);
    if (next.cells == NULL) {
        return false;
    }

    for (uint32_t i = 0; i < seen->capacity; i++) {
        const struct seen_cell *cell = &seen->cells[i];
        if (cell->number == 0 || now - cell->at >= keep_us) {
            continue;
        }
        if (seen->added - cell->number < most) {
            *cell_of_hash(&next, cell->hash) = *cell;
            next.count++;
        } else if (cell->at > next.displaced_at) {
            next.displaced_at = cell->at;
        }
    }

    memory_free(memory, seen->cells);
    *seen = next;
    return true;
}
