/* SPDX-License-Identifier: MIT
 *
 * A queue of messages for the successors on the rings. The first message leaves with the turn that brought it. Those that follow soon wait
 * a moment, and share a datagram. Claims and events each have a queue of their own, so a flood of one never delays the other.
 *
 * A message stays in the queue after it has left, until its owner drops it.
 */
#ifndef HEARSAY_MEMBERSHIP_RING_QUEUE_H
#define HEARSAY_MEMBERSHIP_RING_QUEUE_H

#include "core/membership/members.h"

struct membership;

/* An owner that stores more about a message puts this struct first in its own. */
struct ring_message {
    struct ring_message *next, *previous;
    struct hearsay_address from; /* the source, which never gets the message back; size 0 = this node */
    uint64_t sent_at;            /* 0 = not yet */
    struct hearsay_bytes bytes;  /* they begin with the type */
};

struct ring_queue {
    struct ring_message *first, *last; /* in the order of arrival */
    struct ring_message *unsent;       /* the first that waits; all before it have left */
    uint32_t count;
    size_t bytes; /* of memory */
    uint64_t sent_at;
    struct timer timer; /* the owner sets its kind, and sends when it is due; waiting for the host's timer would cost a millisecond a hop */
};

/* The messages of one datagram, from `first` up to but not including `end`. Those before `fresh` were sent before and are repeated. */
struct ring_load {
    struct ring_message *first, *fresh, *end;
};

void ring_queue_deinit(struct ring_queue *q, const struct hearsay_allocator *memory);
/* Appends a copy of the message behind a zeroed struct of head_size bytes. NULL if memory is out. Call ring_queue_plan next. */
struct ring_message *ring_queue_add(struct ring_queue *q, struct turn *turn, size_t head_size, struct hearsay_bytes message,
                                    const struct hearsay_address *from);
/* Schedules the newest message, at the earliest spacing_us after the last datagram. */
void ring_queue_plan(struct ring_queue *q, struct turn *turn, uint64_t spacing_us);
void ring_queue_drop(struct ring_queue *q, struct turn *turn, struct ring_message *message);

/* Fills a datagram from `fresh` on, with messages that are unsent or were sent no later than not_after. It stops at the first other one. An
 * oversized message gets a datagram of its own. With resends_recent, messages that have just left fill the remaining space, in case they
 * were lost or overtaken. */
struct ring_load ring_queue_load(struct ring_message *fresh, const struct membership *b, const struct turn *turn, uint64_t not_after,
                                 bool resends_recent);
/* Sends nothing if all fresh messages came from that member. */
void ring_queue_send(const struct ring_load *load, const struct membership *b, struct turn *turn, uint32_t slot);
/* Records that all successors have got the load, which must have begun at `unsent`. */
void ring_queue_mark_sent(struct ring_queue *q, const struct turn *turn, const struct ring_load *load);

#endif
