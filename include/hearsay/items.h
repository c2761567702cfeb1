/* SPDX-License-Identifier: MIT
 *
 * Items of up to 1 GiB, for hosts of the core. Programs that use the libuv driver need only items_uv.h.
 *
 * The node decides which piece travels between which members. The host keeps the bytes and checks their hashes, so that neither a disk nor
 * SHA-256 delays the node. A host sets the option `items` and handles three events, whose `name` is the id of the item:
 *
 *     HEARSAY_PIECE_WRITE   Check `payload` as piece number `change`, store it, and pass `ticket` to hearsay_piece_done.
 *     HEARSAY_PIECE_READ    Read piece number `change`, and pass it with `ticket` to hearsay_piece_done.
 *     HEARSAY_PIECES_WHOLE  All pieces are stored. Call hearsay_item_accept or hearsay_item_drop.
 *
 * The first piece to arrive is the manifest, which lists the hashes of the others; internals/items-wire.md has its format. If it is
 * good, call hearsay_item_add or hearsay_item_drop before hearsay_piece_done.
 */
#ifndef HEARSAY_ITEMS_H
#define HEARSAY_ITEMS_H

#include <hearsay/hearsay.h>

#ifdef __cplusplus
extern "C" {
#endif

#define HEARSAY_ITEM_MAX 1073741824u
/* An id is the SHA-256 of the manifest, as this many lower-case hex digits and a NUL. */
#define HEARSAY_ITEM_ID_DIGITS 64
/* The size of each piece but the last. */
#define HEARSAY_PIECE_BYTES 131072u
/* The piece number of the manifest, and its largest size. */
#define HEARSAY_PIECE_MANIFEST 65535u
#define HEARSAY_MANIFEST_MAX 263168u
/* An id that begins so belongs to a notice (internals/items-wire.md). Pass this text to hearsay_item_set_extended to take notices. */
#define HEARSAY_ITEM_NOTICES "0000000000000000"

/* The host has this item's manifest. Bit i % 8 of stored[i / 8] says that it also has piece i; the node fetches the others. It passes
 * nothing of a withheld item on before hearsay_item_accept. Errors: ITEMS_OFF, UNKNOWN_ITEM (a malformed id), TOO_LARGE, NULL, NO_MEMORY.
 */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_item_add(struct hearsay_node *node, uint64_t now, const char *id, uint64_t size,
                                                            const void *stored, size_t stored_size, bool is_withheld);
/* The item is valid. Errors: ITEMS_OFF, UNKNOWN_ITEM. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_item_accept(struct hearsay_node *node, uint64_t now, const char *id);

enum hearsay_drop {
    HEARSAY_DROP_UNWANTED = 0, /* the node does not fetch it again */
    HEARSAY_DROP_INVALID = 1,  /* the same, and it counts against the members that sent it */
    HEARSAY_DROP_FOR_NOW = 2   /* the host cannot store it now; the node fetches the manifest again later */
};
/* Ends all transfers of the item. Errors: ITEMS_OFF, UNKNOWN_ITEM. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_item_drop(struct hearsay_node *node, uint64_t now, const char *id,
                                                             enum hearsay_drop why);

/* Answers each HEARSAY_PIECE_READ and _WRITE once, also after the item was dropped. data is the piece that was read. A write that is not ok
 * counts against the sender, so drop the item first if the disk is at fault. Errors: ITEMS_OFF, UNKNOWN_ITEM (no such ticket), NULL. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_piece_done(struct hearsay_node *node, uint64_t now, uint32_t ticket, bool is_ok,
                                                              const void *data, size_t size);

/* Like hearsay_send_large_event, but only members without the option `items` deliver it. It brings them an item of up to 1 MiB. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_item_fallback(struct hearsay_node *node, uint64_t now, const char *name,
                                                                 const void *data, size_t size);

/* The item has a manifest of version 2, so the node does not offer it to members that know only version 1. Call it right after
 * hearsay_item_add. Errors: ITEMS_OFF, UNKNOWN_ITEM. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_item_set_extended(struct hearsay_node *node, uint64_t now, const char *id);

/* From now on the node compares this wall clock with those of the members. Call it again when the clock was set. Errors: ITEMS_OFF. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_item_set_clock(struct hearsay_node *node, uint64_t now, uint64_t unix_ms);
enum hearsay_item_clock {
    HEARSAY_CLOCK_OWN = 0,    /* no majority confirms a time; of two clocks that differ, the earlier counts */
    HEARSAY_CLOCK_ASKING = 1, /* the same, but the node has just started or met a member, and expects answers */
    HEARSAY_CLOCK_AGREED = 2, /* most of the clocks that the node knows show this time, or most of those that a member knows */
    HEARSAY_CLOCK_ALONE = 3   /* no member with items was heard for an hour, or since the start */
};
/* Writes the time by which to date items, or 0 before hearsay_item_set_clock. Returns where it comes from. */
HEARSAY_API enum hearsay_item_clock hearsay_item_time(const struct hearsay_node *node, uint64_t now, uint64_t *unix_ms);
/* The latest of this node's clock and the members' clocks that it knows, or 0 before hearsay_item_set_clock. */
HEARSAY_API uint64_t hearsay_item_latest_time(const struct hearsay_node *node, uint64_t now);

/* The number of pieces of this item that are stored; 0 if the item is unknown or dropped. */
HEARSAY_API uint32_t hearsay_item_pieces(const struct hearsay_node *node, const char *id);

#ifdef __cplusplus
}
#endif

#endif
