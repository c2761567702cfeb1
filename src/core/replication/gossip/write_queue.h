/* SPDX-License-Identifier: MIT
 *
 * Queues the ids of fresh writes that this node has yet to pass on, oldest first. The writes from `first` to `owed` belong to bursts, which
 * the feeds (feeds.h) send over streams. The writes from `owed` to `end` are *owed*: eager_writes.c has not chosen their path yet.
 */
#ifndef HEARSAY_REPLICATION_WRITE_QUEUE_H
#define HEARSAY_REPLICATION_WRITE_QUEUE_H

#include "core/base/memory.h"

/* The most queued writes, a power of two. Beyond it the oldest is left to repair, so a much smaller queue would make an import wait for
 * that; a larger one would hold more memory behind a slow feed. */
#define WRITE_QUEUE_MOST 65536

struct queued_write {
    uint64_t id;
    uint32_t from;  /* the peer that sent it, or PEERS_NONE */
    uint32_t at_ms; /* wraps around */
};

struct write_queue {
    struct queued_write *ring;
    uint32_t capacity;
    uint64_t first, owed, end;
};

void write_queue_deinit(struct write_queue *q, const struct hearsay_allocator *memory);
/* False when memory is out. */
bool write_queue_add(struct write_queue *q, const struct hearsay_allocator *memory, struct queued_write write);

static inline const struct queued_write *write_queue_at(const struct write_queue *q, uint64_t position)
{
    return &q->ring[position & (q->capacity - 1)];
}

/* The owed writes become part of a burst. */
static inline void write_queue_keep_owed(struct write_queue *q)
{
    q->owed = q->end;
}

/* The owed writes have left in datagrams. */
static inline void write_queue_drop_owed(struct write_queue *q)
{
    q->end = q->owed;
}

/* No feed needs what lies before this position. */
static inline void write_queue_drop_before(struct write_queue *q, uint64_t position)
{
    q->first = max_u64(q->first, position);
}

#endif
