/* SPDX-License-Identifier: MIT
 *
 * What is larger than a packet: announced by an eight-byte number, fetched over a stream from one that has it, and announced further (as
 * Bitcoin's inv and getdata do). Large values of the store are known by the place of their key, large events by a keyed hash of their bytes
 * (large_events.h); every hearsay node fetches, with or without a store. Who is busy, slow or does not have it after all is passed over for
 * another holder; nobody uploads one thing to more than two at once. Holders are members, known by their slots.
 */
#ifndef HEARSAY_REPLICATION_FETCH_H
#define HEARSAY_REPLICATION_FETCH_H

#include "core/base/siphash.h"
#include "core/membership/abilities.h"
#include "core/replication/large_events.h"
#include "core/spread/links.h"
#include "core/wire/store_message.h"

#define ITEMS_LINES 4
#define ITEMS_UPLOADS 32
#define ITEMS_KIND_EVENT 1 /* of a body */

struct exchange;
struct items_want;

/* A stream to a holder, on which one thing after the other is fetched. */
struct items_line {
    uint32_t slot, stream; /* stream 0: not in use */
    bool is_connected, is_asking;
    uint64_t due;
};

struct items {
    struct membership *membership;
    struct abilities *abilities;
    struct exchange *exchange; /* of the store; NULL: we hold none */
    struct siphash_key key;    /* of the numbers of large events */
    struct items_want *wants;
    uint32_t want_count, want_capacity;
    struct items_line lines[ITEMS_LINES];
    struct {
        uint64_t id;
        uint32_t stream;
    } uploads[ITEMS_UPLOADS];
    struct timer timer;
    struct large_events large_events;
};

void fetch_init(struct items *s, const struct hearsay_options *options, struct membership *membership, struct abilities *abilities);
void fetch_deinit(struct items *s, const struct hearsay_allocator *memory);

/* The member has this version of the key at this place, whose value is too large for the message. how: as for exchange_source. */
void fetch_on_offer(struct items *s, struct turn *turn, uint32_t slot, uint64_t place, unsigned how);
/* The member holds this large event, which we lack. */
void fetch_want_event(struct items *s, struct turn *turn, uint32_t slot, uint64_t id);
/* peer: of the store, or PEERS_NONE; only those are given values. */
void fetch_on_fetch(struct items *s, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m);
void fetch_on_item(struct items *s, struct turn *turn, uint32_t stream, const struct store_message *m);
void fetch_on_timer(struct items *s, struct turn *turn);
/* False when the stream is not of a fetch. */
bool fetch_on_connected(struct items *s, struct turn *turn, uint32_t stream);
bool fetch_on_closed(struct items *s, struct turn *turn, uint32_t stream);
/* The slot means nothing any more. */
void fetch_forget_slot(struct items *s, struct turn *turn, uint32_t slot);

/* The clocks are of the store: without one they are not told. */
struct store_message_head fetch_head(const struct items *s, const struct turn *turn, enum store_message_kind kind);

/* Counts an offer of this input. False if it has made more than the list of wants holds; the holder offers the rest again. */
bool fetch_take_offer(struct turn *turn);

#endif
