/* SPDX-License-Identifier: MIT
 *
 * The manifest of an item. Its SHA-256 is the item's id, so the id fixes the name, the size and every byte.
 *
 *     version 1 | size 8 | sent, in Unix ms 8 | length 1 | name | length 1 | sender, marks | [length 1 | tags] | SHA-256 of each piece
 *
 * Marks are a tab and letters. Only version 2 has the tags. An item that needs nothing of version 2 keeps version 1, because its id is
 * the hash of that form.
 */
#ifndef HEARSAY_DRIVER_MANIFEST_H
#define HEARSAY_DRIVER_MANIFEST_H

#include "core/base/cursor.h"

#include <hearsay/items_uv.h>

#define MANIFEST_HASH_BYTES 32

enum manifest_mark {
    MANIFEST_KEEPS = 'k',
    MANIFEST_FOLLOWS = 'f',       /* its date is no reading of a clock: it lies just after that of an earlier version */
    MANIFEST_REPLACES_KEPT = 'r', /* an earlier version of its name does not expire, so an absent member may bring that back */
    MANIFEST_WITHDRAWS = 'w'
};

struct manifest {
    char id[HEARSAY_ITEM_ID_DIGITS + 1];
    char name[256], from[256], marks[5], tags[256];
    uint64_t size, sent_ms;
};

bool manifest_has(const struct manifest *m, enum manifest_mark mark);
void manifest_set(struct manifest *m, enum manifest_mark mark);
bool manifest_is_extended(const struct manifest *m);
/* Errors: TOO_LARGE, TAG. */
hearsay_err item_tags_check(const char *tags);

void manifest_hash(struct hearsay_bytes bytes, uint8_t hash[MANIFEST_HASH_BYTES]);
uint32_t manifest_pieces(const struct manifest *m);
size_t manifest_piece_size(const struct manifest *m, uint32_t piece);
/* Where this piece's hash stands in the encoded manifest. */
size_t manifest_hash_at(const struct manifest *m, uint32_t piece);
size_t manifest_size(const struct manifest *m);

/* A notice is the id in hex digits, and the head: all that stands before the hashes. */
void manifest_put_notice(struct writer *w, const struct manifest *m);
/* False if it is malformed. */
bool manifest_take_notice(struct reader *r, struct manifest *m);
/* Writes the head in front of the hashes that are in `bytes` already, and sets the id. */
void manifest_finish(struct manifest *m, uint8_t *bytes);
/* Sets the id in any case. False if the rest is malformed. */
bool manifest_decode(struct hearsay_bytes bytes, struct manifest *m);
/* The same order on all nodes. */
bool manifest_is_newer(const struct manifest *a, const struct manifest *b);

#endif
