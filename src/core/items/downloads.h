/* SPDX-License-Identifier: MIT
 *
 * Fetches pieces. A download is a link to one holder for one item. It requests the piece that the fewest of the item's other downloads
 * offer (BitTorrent's "rarest first"). Only one download requests a piece, so each byte arrives once. A holder that is much slower than
 * another loses its download, which frees its pieces.
 */
#ifndef HEARSAY_ITEMS_DOWNLOADS_H
#define HEARSAY_ITEMS_DOWNLOADS_H

#include "core/items/transfer.h"
#include "core/membership/reputation.h"
#include "core/membership/site_map.h"

/* The most downloads at a time, each with its own connection. With far fewer, items would wait for each other. */
#define DOWNLOADS_MAX 10

struct download {
    struct inventory_item *item; /* NULL: not in use */
    struct inventory_holder holder;
    uint64_t member; /* reputation key */
    uint32_t stream;
    bool has_offer;
    uint32_t asked_count;
    uint16_t asked[TRANSFER_REQUESTS_MAX];
    uint64_t since;  /* when it began to wait for an answer, or to be idle */
    uint64_t gap_us; /* how long it waited for its last answer */
    uint8_t offered[ITEM_MESSAGE_BITMAP_MAX];
};

struct downloads {
    const struct members *members;
    const struct site_map *sites;
    struct reputation *reputation;
    struct download list[DOWNLOADS_MAX];
    uint32_t count;
    struct transfer_jobs writes;
};

/* Closes downloads that are stuck and opens new ones. Returns false if nothing is left to wait for. */
bool downloads_review(struct downloads *s, struct turn *turn, const struct inventory *inventory);
/* Requests pieces wherever there is room. */
void downloads_request(struct downloads *s, struct turn *turn);
void downloads_end_item(struct downloads *s, struct turn *turn, const struct inventory_item *item);

struct download *downloads_find(struct downloads *s, uint32_t stream);
/* Returns false if the caller must end the link. */
bool downloads_on_message(struct downloads *s, struct turn *turn, struct download *d, const struct item_message *m);
void downloads_close(struct downloads *s, struct turn *turn, struct download *d); /* its link may have ended already */
/* The host found that a piece has the wrong hash. */
void downloads_on_wrong_piece(struct downloads *s, struct turn *turn, const struct transfer_job *job);

#endif
