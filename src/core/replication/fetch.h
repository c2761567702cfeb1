/* SPDX-License-Identifier: MIT
 *
 * What is larger than a packet: announced by an eight-byte number, fetched over a stream from one that has it, and announced further (as
 * Bitcoin's inv and getdata do). Large values of the store are known by the place of their key, large events by a keyed hash of their bytes
 * (large_events.h); every hearsay node fetches, with or without a store. Who is busy, slow or does not have it after all is passed over for
 * another holder; nobody uploads one thing to more than two at once. Holders are members, known by their slots.
 */
#ifndef HEARSAY_REPLICATION_FETCH_H
#define HEARSAY_REPLICATION_FETCH_H

#include "core/replication/exchange.h"
#include "core/wire/serf_message.h"

#define FETCH_LINES 4
#define FETCH_UPLOADS 32
#define FETCH_KIND_EVENT 1   /* of a body: a large event */
#define FETCH_KIND_MESSAGE 2 /* a numbered user message that is too long for some paths */

struct fetch_body {
    uint8_t kind;
    struct hearsay_bytes bytes;
    struct serf_stamp stamp; /* of a large event; number 0 = none */
};

struct fetch_want;

/* A stream to a holder, on which one thing after the other is fetched. */
struct fetch_line {
    uint32_t slot, stream; /* stream 0: not in use */
    bool is_connected, is_asking;
    uint64_t due;
};

/* Takes what was fetched, and finds the events that others fetch. */
struct fetch_listener {
    void (*on_entries)(void *context, struct turn *turn, uint32_t peer, struct reader body, unsigned how);
    /* Returns false if the body is not that event. Another holder is asked then. */
    bool (*on_event)(void *context, struct turn *turn, uint32_t slot, uint64_t id, const struct fetch_body *body);
    /* Returns no bytes if the event is unknown. */
    struct fetch_body (*find_event)(void *context, const struct turn *turn, uint64_t id);
};

struct fetch {
    struct membership *membership;
    struct exchange *exchange; /* of the store; NULL: we hold none */
    const struct fetch_listener *listener;
    void *context;
    struct fetch_want *wants;
    uint32_t want_count, want_capacity;
    struct fetch_line lines[FETCH_LINES];
    struct {
        uint64_t id;
        uint32_t stream;
    } uploads[FETCH_UPLOADS];
    struct timer timer;
};

void fetch_init(struct fetch *s, struct membership *membership, struct exchange *exchange, const struct fetch_listener *listener,
                void *context);
void fetch_deinit(struct fetch *s, const struct hearsay_allocator *memory);

/* The member has this version of the key at this place, whose value is too large for the message. how: goes to on_entries. */
void fetch_on_offer(struct fetch *s, struct turn *turn, uint32_t slot, uint64_t place, unsigned how);
/* The member holds this large event, which we lack. */
void fetch_want_event(struct fetch *s, struct turn *turn, uint32_t slot, uint64_t id);
/* peer: of the store, or PEERS_NONE; only those are given values. */
void fetch_on_fetch(struct fetch *s, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m);
void fetch_on_item(struct fetch *s, struct turn *turn, uint32_t stream, const struct store_message *m);
void fetch_on_timer(struct fetch *s, struct turn *turn);
/* False when the stream is not of a fetch. */
bool fetch_on_connected(struct fetch *s, struct turn *turn, uint32_t stream);
bool fetch_on_closed(struct fetch *s, struct turn *turn, uint32_t stream);
/* The slot means nothing any more. */
void fetch_forget_slot(struct fetch *s, struct turn *turn, uint32_t slot);

/* Counts an offer of this input. False if it has made more than the list of wants holds; the holder offers the rest again. */
bool fetch_take_offer(struct turn *turn);

#endif
