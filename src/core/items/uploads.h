/* SPDX-License-Identifier: MIT
 *
 * Serves pieces. An upload is a link on which one member fetches one item. Uploads take turns, and they share one window of pieces that are
 * not acknowledged yet. The window shrinks when acknowledgements take longer than the link's round trip, as in LEDBAT. Pings therefore wait
 * behind few pieces, and long links still fill.
 */
#ifndef HEARSAY_ITEMS_UPLOADS_H
#define HEARSAY_ITEMS_UPLOADS_H

#include "core/items/transfer.h"

/* The most uploads at a time, each with its own connection. With far fewer, more members would be told to try again; more would only share
 * the same window. */
#define UPLOADS_MAX 16

/* A busy upload tells its member of our new pieces in batches of this many; an idle one does so at once. Smaller batches would cost more
 * messages, and larger ones would offer the pieces later. */
#define UPLOADS_NEWS_MAX 32

struct upload {
    struct inventory_item *item;   /* NULL: not in use */
    const struct identity *member; /* held by the link */
    uint32_t stream;
    bool is_dead_end; /* the member passes nothing on before it has the whole item */
    uint32_t requests, wanted_count, reading, unacked, news_size;
    uint16_t wanted[TRANSFER_REQUESTS_MAX];
    uint64_t sent_at[TRANSFER_REQUESTS_MAX]; /* of the unacknowledged pieces */
    uint64_t round_trip_us;                  /* the shortest so far; 0 = the offer is not acknowledged yet */
    uint64_t active_at;
    uint8_t news[2 * UPLOADS_NEWS_MAX]; /* the body of the next HAVE */
};

struct uploads {
    struct upload list[UPLOADS_MAX];
    uint32_t count, next;
    uint32_t extra_window;
    struct transfer_jobs reads;
};

/* Starts an upload. Returns false after telling the member that we are busy. */
bool uploads_open(struct uploads *s, struct turn *turn, uint32_t stream, const struct identity *member, struct inventory_item *item);
struct upload *uploads_find(struct uploads *s, uint32_t stream);
/* Returns false if the caller must end the link. */
bool uploads_on_want(struct uploads *s, struct turn *turn, struct upload *u, const struct item_message *m);
void uploads_close(struct uploads *s, struct turn *turn, struct upload *u); /* its link may have ended already */
/* Sends a piece that the host has read. Empty bytes mean that the host could not read it. */
void uploads_on_read(struct uploads *s, struct turn *turn, const struct transfer_job *job, struct hearsay_bytes bytes);
void uploads_on_stored(struct uploads *s, struct turn *turn, const struct inventory_item *item, uint32_t piece);
/* Starts as many reads as the window allows. */
void uploads_serve(struct uploads *s, struct turn *turn);
void uploads_end_item(struct uploads *s, struct turn *turn, const struct inventory_item *item);

#endif
