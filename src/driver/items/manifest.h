/* SPDX-License-Identifier: MIT
 *
 * The manifest of an item. Its SHA-256 is the item's id, so the id fixes the name, the size and every byte.
 *
 *     version 1 | size 8 | sent, in Unix ms 8 | length 1 | name | length 1 | sender | SHA-256 of each piece
 */
#ifndef HEARSAY_DRIVER_MANIFEST_H
#define HEARSAY_DRIVER_MANIFEST_H

#include <hearsay/items_uv.h>

#define MANIFEST_HASH_BYTES 32

struct manifest {
    char id[HEARSAY_ITEM_ID_DIGITS + 1];
    char name[256], from[256];
    uint64_t size, sent_ms;
};

void manifest_hash(struct hearsay_bytes bytes, uint8_t hash[MANIFEST_HASH_BYTES]);
uint32_t manifest_pieces(const struct manifest *m);
size_t manifest_piece_size(const struct manifest *m, uint32_t piece);
/* Where this piece's hash stands in the encoded manifest. */
size_t manifest_hash_at(const struct manifest *m, uint32_t piece);
size_t manifest_size(const struct manifest *m);

/* Writes the head in front of the hashes that are in `bytes` already, and sets the id. */
void manifest_finish(struct manifest *m, uint8_t *bytes);
/* Sets the id in any case. False if the rest is malformed. */
bool manifest_decode(struct hearsay_bytes bytes, struct manifest *m);
/* The same order on all nodes. */
bool manifest_is_newer(const struct manifest *a, const struct manifest *b);

#endif
