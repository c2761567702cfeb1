/* SPDX-License-Identifier: MIT
 *
 * How user events travel. Each node passes what it hears on to the same few members, in the order in which it heard it, at a rate of its
 * own: so without loss everybody hears a sender's events in their order, bursts are paced and not dropped, and changes of members starve
 * nobody. One of those members is the next in an order that all nodes share, so that nobody is left out. Later each event is offered to a
 * few members, which ask for it if no packet reached them (lazy push, as in J. Leitão et al., "Epidemic broadcast trees", 2007). Members
 * that take no offers get copies, as in memberlist. It knows neither duplicates nor clocks: events.h does.
 */
#ifndef HEARSAY_SERF_EVENT_FLOW_H
#define HEARSAY_SERF_EVENT_FLOW_H

#include "core/membership/claims.h"
#include "core/wire/event_offer.h"

#define EVENT_FLOW_LINKS_MAX 6 /* the next in three orders, and one more in each if that one may not pass events on at once */

struct flowing_event;

struct event_flow {
    struct flowing_event *first, *last; /* in the order in which we heard them */
    struct flowing_event *unsent;       /* the first that has not left; all before it have */
    struct flowing_event *repeated;     /* where the next repetition goes on; NULL = at the first */
    uint32_t count, own_unsent;
    size_t bytes;
    struct timer timer, repeat;
    uint32_t links[EVENT_FLOW_LINKS_MAX]; /* slots of those whom we tell first */
    uint32_t link_count;
    uint32_t population; /* when the first link was chosen */
    uint64_t chosen_at;
    uint64_t sent_at;
    uint64_t tokens_at; /* the rate: the bucket is full again at this instant */
};

void event_flow_init(struct event_flow *f);
void event_flow_deinit(struct event_flow *f, const struct hearsay_allocator *memory);

/* Queues a copy of the message, which starts with its type byte. from: never told back at once; NULL = it is ours. At most queue_max wait:
 * what finds no room is counted. */
void event_flow_add(struct event_flow *f, struct turn *turn, const struct serf_user_event *event, struct hearsay_bytes message,
                    const struct hearsay_address *from);
/* Brings f->links up to date. */
void event_flow_choose_links(struct event_flow *f, const struct members *m, struct turn *turn);
void event_flow_on_timer(struct event_flow *f, const struct membership *b, struct turn *turn);
/* clock: events that are too old to be recognised there are not repeated any more. */
void event_flow_on_repeat(struct event_flow *f, const struct membership *b, struct turn *turn, uint64_t clock);
void event_flow_send_offer(const struct membership *b, struct turn *turn, uint32_t slot, enum event_offer_kind kind,
                           struct hearsay_bytes ids);
/* Sends the events with these ids. */
void event_flow_on_wanted(struct event_flow *f, const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes ids);

#endif
