/* SPDX-License-Identifier: MIT
 *
 * The events and queries that this node still passes on or repeats. event_flow.c and unnumbered.c share them.
 */
#ifndef HEARSAY_SERF_FLOWING_EVENTS_H
#define HEARSAY_SERF_FLOWING_EVENTS_H

#include "core/membership/abilities.h"
#include "core/membership/claims.h"
#include "core/wire/event_offer.h"

struct flowing_event {
    struct ring_message message;
    uint64_t ltime;
    uint64_t life; /* of its sender; 0 = it has no number */
    uint32_t repeats;
    bool is_query;
    uint8_t id[EVENT_ID_BYTES];
};

struct event_flow {
    struct ring_queue queue;       /* of struct flowing_event */
    struct ring_message *repeated; /* where the next repeat goes on; NULL = at the first */
    uint32_t queries, own_unsent;
    struct timer repeat;
    struct ring_links links; /* our successors on the rings, which get the first copies */
    uint64_t tokens_at;      /* limits the rate: the token bucket is full again at this instant */
};

static inline struct flowing_event *flowing_event_of(struct ring_message *message)
{
    return (struct flowing_event *)message;
}

static inline void flowing_drop(struct event_flow *f, struct turn *turn, struct ring_message *message)
{
    if (f->repeated == message) {
        f->repeated = message->next;
    }
    if (flowing_event_of(message)->is_query) {
        f->queries--;
    }
    ring_queue_drop(&f->queue, turn, message);
}

static inline struct ring_load flowing_load(struct ring_message *fresh, const struct membership *b, const struct turn *turn,
                                            uint64_t not_after)
{
    return ring_queue_load(fresh, b, turn, not_after, route_for(TRAFFIC_EVENT, turn).resends_recent);
}

/* Does this node offer events and positions, and leave it to the others to ask? */
static inline bool flowing_makes_offers(const struct hearsay_options *o)
{
    return o->eager && features_repair(o);
}

#endif
