/* SPDX-License-Identifier: MIT
 *
 * User events: sent, told on, delivered once. A ring of the last event_buffer Lamport times recognises duplicates and is handed to
 * newcomers with push/pull. Reference: serf serf.go (handleUserEvent).
 */
#ifndef HEARSAY_SERF_EVENTS_H
#define HEARSAY_SERF_EVENTS_H

#include "core/serf/event_flow.h"
#include "core/serf/lamport.h"
#include "core/wire/serf_message.h"
#include <hearsay/hearsay.h>

struct event_slot {
    uint64_t ltime;
    struct buffer events; /* a head (events.c), name, payload; repeated */
    uint32_t count;
};

/* How an event came to us. */
struct event_source {
    enum hearsay_heard how;
    const struct hearsay_address *from; /* NULL = unknown, or it is ours */
};

struct own_event;

struct events {
    struct lamport clock;
    uint64_t least;           /* events before this Lamport time are not delivered */
    struct event_slot *slots; /* event_buffer of them; NULL until the first event */
    uint32_t slot_count;
    struct event_flow flow;   /* what is told on */
    struct own_event *waiting, *last_waiting; /* of ours, the oldest first: they get their times when they leave */
    uint32_t waiting_count;
    size_t waiting_bytes;
    uint64_t accounted;       /* each event before this Lamport time was heard or counted as lost; 0 = none was expected so far */
};

void events_init(struct events *e, struct turn *turn);
void events_deinit(struct events *e, const struct hearsay_allocator *memory);
/* Delivers a new event to the host. True when it was new, so that it is told on. */
bool events_receive(struct events *e, struct turn *turn, const struct serf_user_event *event, struct event_source source);
/* The same for what a packet or stream brought: message is the event as it came, which is told on if it is new. */
void events_hear(struct events *e, struct turn *turn, const struct serf_user_event *event, struct hearsay_bytes message,
                 const struct hearsay_address *from);
/* Asks for offered events that we lack, or sends those that a reply asks for. Answers go only to the address of a member. */
void events_on_offer(struct events *e, struct membership *b, struct turn *turn, const struct event_offer *offer);
/* Of the messages in one packet, events come in the order of their times: Serf packs the newest first. */
void events_put_in_order(struct hearsay_bytes *messages, unsigned count);
/* From now on every event is expected: those that never come are counted. clock: of whom we met first. */
void events_expect(struct events *e, uint64_t clock);
void events_on_timer(struct events *e, const struct membership *b, struct turn *turn, uint8_t kind);
/* Tells what is due. At the end of a turn: the host's timer would come a millisecond later, at each member on the way. */
void events_flush(struct events *e, const struct membership *b, struct turn *turn);
/* One of ours: delivered here and told to everybody, in a burst a little later. HEARSAY_ERR_BUSY: too many wait. */
hearsay_err events_send(struct events *e, struct turn *turn, struct hearsay_bytes name, struct hearsay_bytes payload, bool coalesce);
/* Events that are still told, or wait for that. */
static inline uint32_t events_waiting(const struct events *e)
{
    return e->flow.count + e->waiting_count;
}
/* Walks the events of a slot; start with *offset = 0. */
bool events_next_in_slot(const struct event_slot *slot, size_t *offset, struct serf_user_event *event);
/* Walks all that are remembered, the oldest Lamport time first, with how they came; start with *position = 0. */
bool events_next(const struct events *e, uint64_t *position, struct hearsay_hearing *hearing);

#endif
