/* SPDX-License-Identifier: MIT
 *
 * A hash table from numbers, such as slots and stream ids, to objects. A zeroed one is empty. It grows and never shrinks.
 */
#ifndef HEARSAY_BASE_ID_MAP_H
#define HEARSAY_BASE_ID_MAP_H

#include "core/base/memory.h"

struct id_map {
    struct id_map_cell {
        uint32_t id;
        void *object; /* NULL = free */
    } *cells;
    uint32_t capacity, count;
};

void id_map_deinit(struct id_map *map, const struct hearsay_allocator *memory);
/* NULL if the id is absent. */
void *id_map_find(const struct id_map *map, uint32_t id);
/* Makes room for one more. False when memory is out. */
[[nodiscard]] bool id_map_reserve(struct id_map *map, const struct hearsay_allocator *memory);
/* The id must be absent, and room reserved. A removal makes room too. */
void id_map_insert(struct id_map *map, uint32_t id, void *object);
/* The id must be present. */
void id_map_remove(struct id_map *map, uint32_t id);

#endif
