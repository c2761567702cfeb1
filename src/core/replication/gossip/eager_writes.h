/* SPDX-License-Identifier: MIT
 *
 * Passes a fresh write on at once, without waiting for a round. Writes collect for eager_delay_us. Then they leave in datagrams, or through
 * the feeds if they are more than store_eager_per_second allows. spread/route.h decides who gets them.
 */
#ifndef HEARSAY_REPLICATION_EAGER_WRITES_H
#define HEARSAY_REPLICATION_EAGER_WRITES_H

#include "core/replication/gossip/feeds.h"

struct eager_writes {
    struct exchange *exchange;
    struct write_queue queue;
    struct feeds feeds;
    struct timer timer;
    uint64_t owed_bytes; /* what the writes that wait for a path (write_queue.h) would take in a feed */
    uint64_t tokens_at;  /* the bucket of datagrams is full again at this instant */
    uint64_t fed_until;  /* until then, a burst with writes of this node may still be on its way to the successors */
    bool owes_medium;    /* a value that fits only a feed; fed members ignore its offer, so even troubled feeds must carry it */
    bool owes_own;       /* a write of this node is among the owed ones */
};

void eager_writes_init(struct eager_writes *e, struct exchange *exchange);
void eager_writes_deinit(struct eager_writes *e, const struct hearsay_allocator *memory);
/* The write has won and is durable. from: the peer that sent it, or PEERS_NONE. This call sends nothing. */
void eager_writes_add(struct eager_writes *e, struct turn *turn, const struct pending *write, uint32_t from);
void eager_writes_on_timer(struct eager_writes *e, struct turn *turn);
/* Is a burst with writes of this node just setting out? Members take no new feed after its goodbye, so a leave waits for that. */
bool eager_writes_are_setting_out(const struct eager_writes *e, const struct turn *turn);

#endif
