/* SPDX-License-Identifier: MIT
 *
 * Repeats events for the members that have no sequence numbers, and so cannot notice a gap. Serf gets copies, as often as it would send
 * them itself. A member without extensions gets offers of ids, and asks for those that it lacks.
 */
#ifndef HEARSAY_SERF_UNNUMBERED_H
#define HEARSAY_SERF_UNNUMBERED_H

#include "core/serf/events/flowing_events.h"

/* Drops the events that were repeated often enough, or that are too old to be recognised at this Lamport time. */
void unnumbered_drop_told(struct event_flow *f, struct turn *turn, uint64_t clock);
/* Sends each member one datagram of repeats, as copies or as an offer. It goes round the queue, and leaves out the events that were
 * first sent after settled_at. */
void unnumbered_repeat(struct event_flow *f, const struct membership *b, struct turn *turn, const uint32_t *slots, uint32_t count,
                       uint64_t settled_at);
void unnumbered_send_offer(const struct membership *b, struct turn *turn, uint32_t slot, enum event_offer_kind kind,
                           struct hearsay_bytes ids);
/* Sends the events with these ids. */
void unnumbered_on_wanted(struct event_flow *f, const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes ids);

#endif
