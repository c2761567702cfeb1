/* SPDX-License-Identifier: MIT
 *
 * See rows.h. Open addressing with linear probing, at most three quarters full; what is removed closes its gap.
 */
#include "driver/storage/rows.h"

#include "common/text.h"
#include "core/base/bytes.h"
#include "core/base/prefetch.h"
#include "driver/system.h"

struct rows_slot {
    uint32_t hash, row; /* row 0 = empty */
};

/* Written at once, not from calloc: a page that is read before it is written costs the kernel twice. */
static struct rows_slot *make_slots(uint32_t capacity)
{
    struct rows_slot *slots = must(aligned_alloc(64, capacity * sizeof *slots));
    return memset(slots, 0, capacity * sizeof *slots);
}

void rows_init(struct rows *rows)
{
    *rows = (struct rows){.capacity = 64};
    rows->slots = make_slots(rows->capacity);
    (void)system_random(&rows->seed, sizeof rows->seed); /* so that nobody can choose keys that coincide */
}

void rows_deinit(struct rows *rows)
{
    free(rows->slots);
    free(rows->free);
    *rows = (struct rows){0};
}

uint32_t rows_hash(const struct rows *rows, struct hearsay_bytes key)
{
    return (uint32_t)(bytes_hash(key, rows->seed) >> 32);
}

static uint32_t place_of(const struct rows *rows, uint32_t hash)
{
    return hash & (rows->capacity - 1);
}

static uint32_t after(const struct rows *rows, uint32_t place)
{
    return (place + 1) & (rows->capacity - 1);
}

uint32_t rows_next(const struct rows *rows, uint32_t hash, uint32_t *at)
{
    for (;; (*at)++) {
        const struct rows_slot *slot = &rows->slots[(hash + *at) & (rows->capacity - 1)];
        if (slot->row == 0) {
            return 0;
        }
        if (slot->hash == hash) {
            (*at)++;
            return slot->row;
        }
    }
}

void rows_fetch(const struct rows *rows, uint32_t hash)
{
    fetch(&rows->slots[place_of(rows, hash)]);
}

static void insert(struct rows *rows, struct rows_slot slot)
{
    uint32_t place = place_of(rows, slot.hash);
    while (rows->slots[place].row != 0) {
        place = after(rows, place);
    }
    rows->slots[place] = slot;
}

static void grow(struct rows *rows)
{
    struct rows_slot *old = rows->slots;
    uint32_t count = rows->capacity;
    rows->capacity *= 2;
    rows->slots = make_slots(rows->capacity);
    for (uint32_t i = 0; i < count; i++) {
        if (old[i].row != 0) {
            insert(rows, old[i]);
        }
    }
    free(old);
}

void rows_add(struct rows *rows, uint32_t hash, uint32_t row)
{
    if (rows->count >= rows->capacity / 4 * 3) {
        grow(rows);
    }
    insert(rows, (struct rows_slot){hash, row});
    rows->count++;
}

void rows_give_back(struct rows *rows, uint32_t row)
{
    if (rows->free_count == rows->free_capacity) {
        rows->free_capacity = rows->free_capacity == 0 ? 64 : rows->free_capacity * 2;
        rows->free = must(realloc(rows->free, rows->free_capacity * sizeof *rows->free));
    }
    rows->free[rows->free_count++] = row;
}

uint32_t rows_take(struct rows *rows)
{
    return rows->free_count > 0 ? rows->free[--rows->free_count] : ++rows->last;
}

void rows_remove(struct rows *rows, uint32_t hash, uint32_t row)
{
    uint32_t gap = place_of(rows, hash);
    while (rows->slots[gap].row != row || rows->slots[gap].hash != hash) {
        if (rows->slots[gap].row == 0) {
            return;
        }
        gap = after(rows, gap);
    }
    for (uint32_t at = after(rows, gap); rows->slots[at].row != 0; at = after(rows, at)) {
        uint32_t home = place_of(rows, rows->slots[at].hash);
        bool can_move = ((at - home) & (rows->capacity - 1)) >= ((at - gap) & (rows->capacity - 1));
        if (can_move) {
            rows->slots[gap] = rows->slots[at];
            gap = at;
        }
    }
    rows->slots[gap].row = 0;
    rows->count--;
}
