/* SPDX-License-Identifier: MIT
 *
 * A small hash table, so that a node with many streams or peers finds each in constant time. It uses open addressing with linear
 * probing, and is at most 3/4 full. Fibonacci hashing spreads consecutive ids evenly.
 */
#include "core/base/id_map.h"

#include "core/base/check.h"

#define ID_MAP_LEAST 8
#define ID_MAP_GOLDEN UINT32_C(0x9e3779b9)

void id_map_deinit(struct id_map *map, const struct hearsay_allocator *memory)
{
    memory_free(memory, map->cells);
    *map = (struct id_map){0};
}

static uint32_t home_of_id(const struct id_map *map, uint32_t id)
{
    uint32_t hash = id * ID_MAP_GOLDEN;
    return (uint32_t)((uint64_t)hash * map->capacity >> 32);
}

/* Returns the cell that holds the id, or the free cell where it belongs. */
static uint32_t cell_of_id(const struct id_map *map, uint32_t id)
{
    uint32_t at = home_of_id(map, id);
    while (map->cells[at].object != NULL && map->cells[at].id != id) {
        at = (at + 1) & (map->capacity - 1);
    }
    return at;
}

void *id_map_find(const struct id_map *map, uint32_t id)
{
    return map->count == 0 ? NULL : map->cells[cell_of_id(map, id)].object;
}

void id_map_insert(struct id_map *map, uint32_t id, void *object)
{
    CHECK(map->count < map->capacity / 4 * 3);
    map->cells[cell_of_id(map, id)] = (struct id_map_cell){id, object};
    map->count++;
}

bool id_map_reserve(struct id_map *map, const struct hearsay_allocator *memory)
{
    if (map->count < map->capacity / 4 * 3) {
        return true;
    }

    struct id_map larger = {.capacity = map->capacity == 0 ? ID_MAP_LEAST : 2 * map->capacity};
    larger.cells = memory_zeros(memory, larger.capacity * sizeof *larger.cells);
    if (larger.cells == NULL) {
        return false;
    }

    for (uint32_t at = 0; at < map->capacity; at++) {
        if (map->cells[at].object != NULL) {
            id_map_insert(&larger, map->cells[at].id, map->cells[at].object);
        }
    }

    id_map_deinit(map, memory);
    *map = larger;
    return true;
}

/* Later cells move into the hole, unless that would put them before their home cell. So the table needs no tombstones. */
void id_map_remove(struct id_map *map, uint32_t id)
{
    uint32_t mask = map->capacity - 1, hole = cell_of_id(map, id);
    CHECK(map->cells[hole].object != NULL);

    for (uint32_t at = (hole + 1) & mask; map->cells[at].object != NULL; at = (at + 1) & mask) {
        uint32_t from_home = (at - home_of_id(map, map->cells[at].id)) & mask, from_hole = (at - hole) & mask;
        if (from_home >= from_hole) {
            map->cells[hole] = map->cells[at];
            hole = at;
        }
    }

    map->cells[hole].object = NULL;
    map->count--;
}
