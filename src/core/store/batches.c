/* SPDX-License-Identifier: MIT
 *
 * See batches.h.
 */
#include "core/store/batches.h"

#include "core/store/deletes/purged_keys.h"

#include "core/base/prefetch.h"

#define NUMBER_MASK 0x7fffffffu
#define NEWEST_LEAST 64

static uint32_t slot_of(const struct batches *b, uint32_t number)
{
    return (number - b->base) & NUMBER_MASK;
}

/* Where the number of a place stands, or may stand: its slot if it waits, else the first that nobody needs. A place is a keyed hash of 64 bits
 * already, and stands for the key; half of it is in the slot, so that the queue is hardly ever looked at for nothing. */
static struct newest *find(const struct batches *b, uint64_t place, bool *is_there)
{
    struct newest *unused = NULL;
    uint32_t tag = (uint32_t)(place >> 32);
    *is_there = false;
    for (uint32_t at = (uint32_t)place;; at++) {
        struct newest *slot = &b->newest[at & (b->newest_size - 1)];
        uint32_t i = slot->number == 0 ? UINT32_MAX : slot_of(b, slot->number - 1);
        bool is_waiting = i >= b->taken && i < b->count;
        if (is_waiting && slot->tag == tag && b->queue[i].place == place) {
            *is_there = true;
            return slot;
        }
        unused = unused == NULL && !is_waiting ? slot : unused;
        if (slot->number == 0) {
            return unused;
        }
    }
}

static void note_newest(struct batches *b, uint32_t i)
{
    bool is_there;
    uint64_t place = b->queue[i].place;
    struct newest *slot = find(b, place, &is_there);
    b->newest_used += slot->number == 0;
    *slot = (struct newest){((b->base + i) & NUMBER_MASK) + 1, (uint32_t)(place >> 32)};
}

/* Makes room for one more: a new table, as large as those who wait need it. */
static bool reserve_newest(struct batches *b)
{
    if (b->newest_used < b->newest_size / 2) {
        return true;
    }
    uint32_t size = NEWEST_LEAST;
    while (size < 4 * batches_left(b)) {
        size *= 2;
    }
    struct newest *newest = memory_zeros(b->memory, size * sizeof *newest);
    if (newest == NULL) {
        return false;
    }
    memory_free(b->memory, b->newest);
    b->newest = newest;
    b->newest_size = size;
    b->newest_used = 0;
    for (uint32_t i = b->taken; i < b->count; i++) {
        note_newest(b, i);
    }
    return true;
}

void batches_init(struct batches *b, const struct hearsay_allocator *memory)
{
    *b = (struct batches){.memory = memory};
}

void batches_deinit(struct batches *b)
{
    for (uint32_t i = b->taken; i < b->count; i++) {
        memory_free(b->memory, b->queue[i].entry);
    }
    memory_free(b->memory, b->newest);
    memory_free(b->memory, b->queue);
    memory_free(b->memory, b->views);
    *b = (struct batches){.memory = b->memory};
}

void batches_fetch(const struct batches *b, uint64_t place)
{
    if (b->newest_size > 0) {
        fetch(&b->newest[(uint32_t)place & (b->newest_size - 1)]);
    }
}

const struct entry *batches_find(const struct batches *b, uint64_t place, struct hearsay_bytes key)
{
    bool is_there = false;
    struct newest *slot = batches_left(b) == 0 ? NULL : find(b, place, &is_there);
    if (!is_there) {
        return NULL;
    }
    for (uint32_t i = slot_of(b, slot->number - 1) + 1; i-- > b->taken;) { /* one step, unless two keys have one place */
        if (b->queue[i].place == place && bytes_equal(entry_key(b->queue[i].entry), key)) {
            return b->queue[i].entry;
        }
    }
    return NULL;
}

static bool reserve_views(struct batches *b, uint32_t count)
{
    count = count < BATCHES_ONE_MAX ? count : BATCHES_ONE_MAX;
    if (count <= b->view_capacity) {
        return true;
    }
    struct hearsay_entry *views = memory_resize(b->memory, b->views, count * sizeof *views);
    if (views == NULL) {
        return false;
    }
    b->views = views;
    b->view_capacity = count;
    return true;
}

static void count_write(struct batches *b, const struct entry *entry, int64_t sign)
{
    bool is_note = purged_keys_is_note(entry, &(uint64_t){0});
    b->bytes += sign * (int64_t)entry_size(entry);
    b->notes += is_note ? (uint32_t)sign : 0;
    b->note_bytes += is_note ? sign * (int64_t)entry_size(entry) : 0;
}

bool batches_add(struct batches *b, const struct pending *write)
{
    bool has_room = reserve_newest(b) && MEMORY_RESERVE(b->memory, b->queue, b->count, b->capacity, 16);

    /* While a batch is out the views are lent to the host: they grow when the next one starts. */
    if (!has_room || (!b->is_out && !reserve_views(b, b->capacity))) {
        return false;
    }
    b->queue[b->count++] = *write;
    count_write(b, write->entry, 1);
    note_newest(b, b->count - 1);
    return true;
}

bool batches_start(struct batches *b, bool is_needed)
{
    uint32_t waiting = b->count - b->done;
    if (b->is_out || (waiting == 0 && !is_needed)) {
        return false;
    }
    (void)reserve_views(b, waiting); /* or a smaller batch */
    uint64_t bytes = 0;
    while (b->out < waiting && b->out < b->view_capacity && bytes < BATCHES_ONE_BYTES) {
        const struct entry *entry = b->queue[b->done + b->out].entry;
        b->views[b->out++] = entry_view(entry);
        bytes += entry_size(entry);
    }
    if (b->out == 0 && !is_needed) {
        return false;
    }
    b->batch++;
    b->is_out = true;
    return true;
}

void batches_end(struct batches *b)
{
    b->done += b->out;
    b->out = 0;
    b->is_out = false;
}

/* All that was done is taken: the rest moves to the front. */
static void close_up(struct batches *b)
{
    b->count -= b->taken;
    b->base = (b->base + b->taken) & NUMBER_MASK;
    b->gone += b->taken;
    if (b->count > 0) {
        memmove(b->queue, b->queue + b->taken, b->count * sizeof *b->queue);
    } else if (b->capacity > BATCHES_ONE_MAX) { /* that was much memory for a storm */
        memory_free(b->memory, b->queue);
        memory_free(b->memory, b->newest);
        b->queue = NULL;
        b->newest = NULL;
        b->capacity = b->newest_size = b->newest_used = 0;
    }
    b->done = b->taken = 0;
}

bool batches_take(struct batches *b, struct pending *write)
{
    uint32_t i = b->taken;
    if (i == b->done) {
        return false;
    }
    *write = b->queue[i];
    count_write(b, write->entry, -1);
    if (++b->taken == b->done) {
        close_up(b);
    }
    return true;
}
