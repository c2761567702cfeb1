/* SPDX-License-Identifier: MIT
 *
 * What is larger than a packet: announced by an eight-byte number, fetched over a stream from one that has it, and announced further (as
 * Bitcoin's inv and getdata do). Large values of the store are known by the place of their key, large events by a keyed hash of their bytes
 * (large_events.h); every hearsay node fetches, with or without a store. Who is busy, slow or does not have it after all is passed over for
 * another holder; uploads_allowed in fetch.c limits how many get one thing at once. Holders are members, known by their slots.
 */
#ifndef HEARSAY_REPLICATION_FETCH_H
#define HEARSAY_REPLICATION_FETCH_H

#include "core/replication/exchange.h"
#include "core/replication/large/wants.h"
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
    struct wants wants;
    uint32_t lines; /* streams to sources */
    uint64_t last_event_bytes; /* of the last one that was fetched, since an offer does not tell the size */
    struct fed_mark { /* one for values up to FEED_VALUE_SMALL, which all feeds carry, and one for larger ones */
        struct hearsay_entry_version last; /* that a feed has brought */
        uint64_t until;                    /* the feed is expected to bring later values of that writer until then */
    } fed[2];
    struct {
        uint64_t id;
        uint32_t stream;
        bool is_own_news; /* a write or an event of this node that no other may have yet */
    } uploads[FETCH_UPLOADS];
    struct { /* the newest large value or event of this node */
        uint64_t id;
        uint64_t until; /* the first question for it is expected until then; 0 = it has come */
    } own;
    struct timer timer;
};

void fetch_init(struct fetch *s, struct membership *membership, struct exchange *exchange, const struct fetch_listener *listener,
                void *context);
void fetch_deinit(struct fetch *s, const struct hearsay_allocator *memory);

/* The member has this version of the key at this place, whose value is too large for the message. */
void fetch_on_offer(struct fetch *s, struct turn *turn, uint32_t slot, const struct wanted *what);
/* This version has arrived whole, so it need not be fetched. is_fed: it came through a feed (feeds.h). */
void fetch_on_entry(struct fetch *s, struct turn *turn, uint64_t place, const struct hearsay_entry *entry, bool is_fed);
/* A frame has come on this feed of the member. */
void fetch_on_feed(struct fetch *s, const struct turn *turn, uint32_t slot, uint32_t stream);
/* This node has made a large value or event, which exists nowhere else until a member fetches it. id: the value's place, or the event's. */
void fetch_on_own(struct fetch *s, const struct turn *turn, uint64_t id);
/* Is a member fetching a fresh write or event of this node, or about to? A leaving node waits for that. */
bool fetch_hands_over(const struct fetch *s, const struct turn *turn);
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

/* Counts an offered event of this input. False if it has offered too many; the holder offers the rest again. */
bool fetch_take_offer(struct turn *turn);

#endif
