/* SPDX-License-Identifier: MIT
 *
 * The owners of a key, by rendezvous hashing (D. Thaler, C. Ravishankar, "Using name-based mappings to increase hit rates", 1998). Each
 * member has a score for the key, and a rank among the members of its site. Owners come by rank, and within a rank by score.
 *
 * All releases must give the same answers, so the hashes never change. tests/unit/membership_owners_test.c has vectors.
 */
#ifndef HEARSAY_MEMBERSHIP_OWNERS_H
#define HEARSAY_MEMBERSHIP_OWNERS_H

#include "core/membership/members.h"
#include <hearsay/hearsay.h>

#define OWNERS_TABLES 8

/* The candidates of the placements that were asked for last. */
struct owners {
    struct owner_table *tables[OWNERS_TABLES];
    uint32_t next;
};

void owners_deinit(struct owners *o, const struct hearsay_allocator *memory);
size_t owners_find(struct owners *o, const struct members *m, const struct hearsay_allocator *memory, struct hearsay_bytes key,
                   const struct hearsay_placement *placement, const char **names, size_t count);

#endif
