/* SPDX-License-Identifier: MIT
 *
 * Sends a burst of writes over streams, because datagrams would be too many. A feed is a stream to the next member that holds the store, on
 * one of two rings. Each feed follows the queue of writes at the speed of its own receiver, and all count against the rate limit of repair
 * (pace.h). The frames are ordinary pushes, and nobody acknowledges them: the other ring or repair brings what a feed loses.
 */
#ifndef HEARSAY_REPLICATION_FEEDS_H
#define HEARSAY_REPLICATION_FEEDS_H

#include "core/replication/exchange.h"
#include "core/replication/gossip/write_queue.h"

#define FEEDS 3 /* one for each of the two rings, and one past a successor that is the only way to others */

/* Feeds carry values up to this size whole, because a second copy costs less than a fetch. With a much higher limit, every member would
 * receive large values several times. */
#define FEED_VALUE_SMALL (4U << 10)

/* A larger value is always only offered, so that it travels once. With a much lower limit, even a writer's first copy of a modest value
 * would need a fetch, which fails if the writer has left. */
#define FEED_VALUE_MAX (16U << 10)

struct feed {
    uint32_t peer;     /* or PEERS_NONE */
    uint32_t stream;   /* 0 = none */
    uint64_t next;     /* position in the queue */
    uint64_t moved_at; /* when it last sent, or had nothing to send */
    uint64_t retry_at; /* no stream is opened before */
    bool has_withheld; /* it has only offered a value of medium size */
};

struct feeds {
    struct exchange *exchange;
    struct write_queue *queue;
    struct feed list[FEEDS];
    struct timer timer; /* armed while the feeds are open, or a stream lingers */
    uint64_t tended_at, used_at;
    uint64_t troubled_until;
    uint64_t own_end; /* the position after the last burst with writes of this node */
    bool are_open;
    bool has_sent; /* a frame, since the feeds were opened */
};

void feeds_init(struct feeds *f, struct exchange *exchange, struct write_queue *queue);
/* Takes the owed writes of the queue. False, and nothing is taken, if no successor is known to hold the store. */
bool feeds_take_owed(struct feeds *f, struct turn *turn, bool has_own);
/* Is a feed moving, while none has sent all writes of this node yet? */
bool feeds_carry_own(const struct feeds *f, const struct turn *turn);

/* Has a feed failed, stood still or waited for the pace lately? */
static inline bool feeds_are_troubled(const struct feeds *f, const struct turn *turn)
{
    return turn->now < f->troubled_until;
}

void feeds_on_timer(struct feeds *f, struct turn *turn);
/* Both return false if the stream is no feed. A stream that has just connected has room. */
bool feeds_on_room(struct feeds *f, struct turn *turn, uint32_t stream);
bool feeds_on_closed(struct feeds *f, const struct turn *turn, uint32_t stream);

#endif
