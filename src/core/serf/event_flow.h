/* SPDX-License-Identifier: MIT
 *
 * How user events travel. Each node passes what it hears on to its successors on the rings (membership/rings.h), so that nobody
 * is left out. Queries take the same way. A little later it tells a few random members how far the sender has got, and these ask for what
 * no packet has brought them (lazy push, as in J. Leitão et al., "Epidemic broadcast trees", 2007). Events without numbers, and all events
 * while members without numbers are near, travel as those members need it: at a limited rate, and then repeatedly as offers or copies. This
 * file knows neither duplicates nor clocks: events.h does.
 */
#ifndef HEARSAY_SERF_EVENT_FLOW_H
#define HEARSAY_SERF_EVENT_FLOW_H

#include "core/membership/claims.h"
#include "core/wire/event_offer.h"
#include "core/serf/history.h"
#include "core/membership/abilities.h"

struct flowing_event;

struct event_flow {
    struct flowing_event *first, *last;  /* in the order in which we heard them */
    struct flowing_event *unsent;        /* the first that has not left; all before it have */
    struct flowing_event *repeated;      /* where the next repetition goes on; NULL = at the first */
    uint32_t count, queries, own_unsent; /* count includes the queries */
    size_t bytes;
    struct timer timer, repeat;
    struct ring_links links; /* those whom we tell first */
    uint64_t sent_at;
    uint64_t tokens_at; /* the rate: the bucket is full again at this instant */
};

void event_flow_init(struct event_flow *f);
void event_flow_deinit(struct event_flow *f, const struct hearsay_allocator *memory);

/* Queues a copy of the message, which starts with its type byte. from: never told back at once; NULL = it is ours. At most queue_max wait:
 * what finds no room is counted. life: of its sender, 0 = it has no number. event: NULL for a query, which travels once. */
void event_flow_add(struct event_flow *f, struct turn *turn, const struct serf_user_event *event, struct hearsay_bytes message,
                    const struct hearsay_address *from, uint64_t life);
/* For a node that comes back: the members that pass events to it may believe it dead, and hear from it now. */
void event_flow_greet(const struct membership *b, struct turn *turn);
void event_flow_on_timer(struct event_flow *f, struct membership *b, struct turn *turn);
/* clock: events that are too old to be recognised there are not repeated any more. */
void event_flow_on_repeat(struct event_flow *f, struct membership *b, struct turn *turn, const struct history *history, uint64_t clock);
void event_flow_send_offer(const struct membership *b, struct turn *turn, uint32_t slot, enum event_offer_kind kind,
                           struct hearsay_bytes ids);
/* Sends the events with these ids. */
void event_flow_on_wanted(struct event_flow *f, const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes ids);
/* Makes the timer fire at this instant, unless it is set. */
void event_flow_wake(struct event_flow *f, struct turn *turn, uint64_t at);

#endif
