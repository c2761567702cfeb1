/* SPDX-License-Identifier: MIT
 *
 * Remembers the user events of the last event_buffer Lamport times. Serf recognises repeats in this way, and its members expect these
 * events in each state sync. The ring only stores; events.h decides what reaches the host. Reference: serf serf.go (eventBuffer).
 */
#ifndef HEARSAY_SERF_EVENT_RING_H
#define HEARSAY_SERF_EVENT_RING_H

#include "core/turn/turn.h"
#include "core/wire/serf_message.h"

#include <hearsay/hearsay.h>

/* The most events with one Lamport time; an honest cluster has a handful. Further ones are dropped, so a much lower limit could lose
 * simultaneous events, while a much higher one would let a faulty sender fill the memory. */
#define EVENT_RING_SLOT_MAX 1024

enum remembered_state {
    REMEMBERED_UNNUMBERED, /* the host has had it without a number */
    REMEMBERED_NUMBERED,   /* history.h delivers it */
    REMEMBERED_SPENT,      /* it has a number, but the host has already had it from a state sync */
    REMEMBERED_IN_DOUBT,   /* a state sync brought it without a number, so it waits for its numbered copy */
    REMEMBERED_DROPPED     /* it may be one whose number we have skipped, so only a copy from elsewhere reaches the host */
};

struct remembered_event {
    struct remembered_event *next; /* of the same Lamport time, in the order of arrival */
    uint64_t heard_at;             /* host time */
    struct hearsay_address from;   /* size 0 if the source is unknown, or the event is ours */
    enum hearsay_heard how;
    enum remembered_state state;
    uint32_t hash; /* an offer names an event by its Lamport time and this hash */
    uint32_t name_size, payload_size;
    uint8_t bytes[]; /* name, payload */
};

struct event_slot {
    uint64_t ltime;
    struct remembered_event *first;
    uint32_t count;
};

struct event_ring {
    struct event_slot *slots; /* NULL until the first event */
    uint32_t slot_count;
    struct remembered_event *spare; /* room for the next event, or NULL */
    size_t spare_size;
};

void event_ring_deinit(struct event_ring *ring, const struct hearsay_allocator *memory);
/* Makes sure that the ring has the memory to claim a slot and to add this event. Returns false if memory is out. */
[[nodiscard]] bool event_ring_reserve(struct event_ring *ring, struct turn *turn, const struct serf_user_event *event);
/* Returns the slot for this Lamport time, and forgets the events of an earlier time in it. Returns NULL if memory is out. */
struct event_slot *event_ring_claim(struct event_ring *ring, struct turn *turn, uint64_t ltime);
/* Returns NULL if the slot lacks the event. */
struct remembered_event *event_ring_find(const struct event_slot *slot, const struct serf_user_event *event);
/* Does the ring have the event that an offer names? */
bool event_ring_has(const struct event_ring *ring, uint64_t ltime, uint32_t hash);
/* Appends a copy of the event. The caller sets its state and its origin. NULL if the slot is full, or memory is out. */
struct remembered_event *event_ring_add(struct event_ring *ring, struct event_slot *slot, struct turn *turn,
                                        const struct serf_user_event *event);
/* The result points into the remembered event. */
struct serf_user_event event_ring_read(const struct event_slot *slot, const struct remembered_event *remembered);

#endif
