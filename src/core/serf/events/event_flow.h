/* SPDX-License-Identifier: MIT
 *
 * How user events and queries travel. Each node passes what it hears to its successors on the rings (membership/rings.h), so that nobody is
 * left out. A little later it tells a few random members how far the sender has got, and these ask for what no packet has brought them
 * (lazy push, as in J. Leitão et al., "Epidemic broadcast trees", 2007). unnumbered.h serves the members that cannot ask.
 *
 * This file knows neither duplicates nor clocks: events.h does.
 */
#ifndef HEARSAY_SERF_EVENT_FLOW_H
#define HEARSAY_SERF_EVENT_FLOW_H

#include "core/serf/history/history.h"
#include "core/serf/events/unnumbered.h"

/*
 * Queues a copy of the message, which starts with its type byte. At most queue_max messages wait; the rest are dropped and counted.
 * from: the member that sent it to us and gets no first copy back; NULL if the message is ours.
 * life: identifies the sender's sequence; 0 if the message has no number. The caller passes 1 for a numbered query.
 * event: NULL for a query, which is not repeated.
 */
void event_flow_add(struct event_flow *f, struct turn *turn, const struct serf_user_event *event, struct hearsay_bytes message,
                    const struct hearsay_address *from, uint64_t life);
/* Sends our alive message to our predecessors after we return. They may believe us dead, and would pass no events to us. */
void event_flow_greet(const struct membership *b, struct turn *turn);
void event_flow_on_timer(struct event_flow *f, struct membership *b, struct turn *turn);
/* Runs one round of repeats. It drops the events that are too old to be recognised as duplicates at the Lamport time `clock`. */
void event_flow_on_repeat(struct event_flow *f, struct membership *b, struct turn *turn, const struct history *history, uint64_t clock);
/* Sets the timer for sending to this instant. A timer that is already set keeps its time. */
void event_flow_wake(struct event_flow *f, struct turn *turn, uint64_t at);

#endif
