/* SPDX-License-Identifier: MIT
 *
 * Keeps the queued writes in a ring that doubles when it is full, so that a node at rest needs little memory.
 */
#include "core/replication/gossip/write_queue.h"

#define WRITE_QUEUE_LEAST 16

void write_queue_deinit(struct write_queue *q, const struct hearsay_allocator *memory)
{
    memory_free(memory, q->ring);
    *q = (struct write_queue){.ring = NULL};
}

static bool double_ring(struct write_queue *q, const struct hearsay_allocator *memory)
{
    uint32_t capacity = q->capacity == 0 ? WRITE_QUEUE_LEAST : 2 * q->capacity;
    struct queued_write *ring = memory_zeros(memory, capacity * sizeof *ring);
    if (ring == NULL) {
        return false;
    }

    for (uint64_t i = q->first; i < q->end; i++) {
        ring[i & (capacity - 1)] = *write_queue_at(q, i);
    }
    memory_free(memory, q->ring);
    q->ring = ring;
    q->capacity = capacity;
    return true;
}

bool write_queue_add(struct write_queue *q, const struct hearsay_allocator *memory, struct queued_write write)
{
    if (q->end - q->first == WRITE_QUEUE_MOST) {
        q->first++;
        q->owed = max_u64(q->owed, q->first);
    } else if (q->end - q->first == q->capacity && !double_ring(q, memory)) {
        return false;
    }

    q->ring[q->end++ & (q->capacity - 1)] = write;
    return true;
}
