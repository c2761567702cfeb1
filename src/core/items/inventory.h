/* SPDX-License-Identifier: MIT
 *
 * Lists the items that a node knows of: which pieces its host has stored, and which members offer them. A dropped item stays in the
 * inventory while members announce it, so that the node does not fetch it again.
 */
#ifndef HEARSAY_ITEMS_INVENTORY_H
#define HEARSAY_ITEMS_INVENTORY_H

#include "core/membership/members.h"
#include "core/wire/item_message.h"
#include <hearsay/items.h>

/* The most items that a node knows of. A full inventory forgets the oldest dropped item, which may then be fetched again, and otherwise
 * refuses new ones. */
#define INVENTORY_MAX 4096

/* This many holders of an item are remembered. With fewer than the downloads that one item may have, it could not use them all; more would
 * enlarge every item. */
#define INVENTORY_HOLDERS 8

/* This many members that sent pieces of an item are remembered, to credit or blame them once it is validated. With fewer, some senders of
 * an invalid item would go unblamed. */
#define INVENTORY_SENDERS 8

enum inventory_state {
    INVENTORY_HEARD, /* we know only its id */
    INVENTORY_ADDED, /* the host has its manifest */
    INVENTORY_DROPPED
};

/* A member that announced an item. We may download from it between the instants `from` and `until`. */
struct inventory_holder {
    uint64_t from, until;
    uint32_t slot;
};

struct inventory_item {
    uint8_t id[ITEM_MESSAGE_ID_BYTES];
    enum inventory_state state;
    bool is_withheld, is_manifest_taken;
    bool is_extended; /* see hearsay_item_set_extended */
    uint32_t news;    /* how many more announcements give it priority */
    uint8_t failures; /* how often the host has dropped it; each time doubles the pause before a retry */
    uint32_t size, pieces, stored_count;
    uint32_t downloads;      /* how many are open */
    uint32_t announcer;      /* slot of the member that announced it first */
    uint8_t *stored, *taken; /* bitmaps in one allocation; a taken piece is requested, being written or stored */
    uint64_t heard_at, progress_at;
    uint64_t retry_at; /* when a dropped item may be fetched again */
    struct inventory_holder holders[INVENTORY_HOLDERS];
    uint64_t senders[INVENTORY_SENDERS]; /* reputation keys */
};

struct inventory {
    struct inventory_item *items[INVENTORY_MAX]; /* ordered by id */
    uint32_t count;
};

static inline bool inventory_bit(const uint8_t *bitmap, uint32_t piece)
{
    return (bitmap[piece / 8] >> piece % 8 & 1) != 0;
}

static inline void inventory_set_bit(uint8_t *bitmap, uint32_t piece, bool value)
{
    bitmap[piece / 8] = (uint8_t)((bitmap[piece / 8] & ~(1u << piece % 8)) | (unsigned)value << piece % 8);
}

static inline uint32_t inventory_bitmap_bytes(const struct inventory_item *item)
{
    return (item->pieces + 7) / 8;
}

/* Returns how many pieces we still need. Before we have the manifest, that is 1: the manifest itself. */
static inline uint32_t inventory_missing(const struct inventory_item *item)
{
    return item->state == INVENTORY_HEARD ? 1 : item->pieces - item->stored_count;
}

static inline bool inventory_is_offered(const struct inventory_item *item)
{
    return item->state == INVENTORY_ADDED && !item->is_withheld;
}

void inventory_deinit(struct inventory *v, const struct hearsay_allocator *memory);
struct inventory_item *inventory_find(const struct inventory *v, const uint8_t *id);
/* Enters an unknown id as HEARD. announcer is MEMBERS_NONE for the host. Returns NULL if there is no room. */
struct inventory_item *inventory_enter(struct inventory *v, struct turn *turn, const uint8_t *id, uint32_t announcer);
/* Removes the items that nobody offers any more, unless the host has them. */
void inventory_sweep(struct inventory *v, struct turn *turn);

/* Makes the item ADDED. Returns false if memory is out. */
bool inventory_add(struct inventory_item *item, struct turn *turn, uint32_t size, struct hearsay_bytes stored);
void inventory_drop(struct inventory_item *item, struct turn *turn, bool is_for_now);
/* Marks a piece as requested, so that no other download asks for it, or frees it again. */
void inventory_take(struct inventory_item *item, uint32_t piece, bool is_taken);
bool inventory_piece_fits(const struct inventory_item *item, uint32_t piece, size_t size);
void inventory_note_holder(struct inventory_item *item, struct inventory_holder holder);
void inventory_note_sender(struct inventory_item *item, uint64_t member);

bool inventory_parse_id(const char *text, uint8_t id[ITEM_MESSAGE_ID_BYTES]);
/* Gives the host an event with the item's id as its name. Returns false if memory is out. */
bool inventory_notify(const struct inventory_item *item, struct turn *turn, struct hearsay_event event);

#endif
