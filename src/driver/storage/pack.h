/* SPDX-License-Identifier: MIT
 *
 * Entries as bytes, one behind the other, each with a checksum: what one row of the store on disk holds. It knows no database.
 */
#ifndef HEARSAY_DRIVER_PACK_H
#define HEARSAY_DRIVER_PACK_H

#include "common/text.h"

#include <hearsay/store.h>

#define PACK_HEAD 39 /* bytes that an entry needs besides its key and value */

struct packed {
    struct hearsay_entry entry; /* points into the pack */
    struct hearsay_bytes bytes; /* all of it */
    uint64_t sum;
    bool is_buried; /* a tombstone that the node has purged: kept in case an old disk comes back */
};

/* Appends an entry; answers its checksum. */
uint64_t pack_put(struct text *pack, const struct hearsay_entry *entry, bool is_buried);
/* Takes the first of those left. False when none is, or when what is left is none: then it stays there. */
bool pack_next(struct hearsay_bytes *left, struct packed *packed);
bool pack_is_sound(const struct packed *packed);
bool pack_find(const struct text *pack, struct hearsay_bytes key, struct packed *packed);
/* Takes out what was found there; those behind it move up. */
void pack_remove(struct text *pack, const struct packed *packed);

#endif
