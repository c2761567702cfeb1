/* SPDX-License-Identifier: MIT
 *
 * Keeps the recent changes of a set. The sums have each change at once. A gossiped root leaves out the changes after a moment, the cut, so
 * writes that are on their way do not look like differences. A change that is missing here costs at most a needless comparison.
 */
#ifndef HEARSAY_SETS_RECENT_H
#define HEARSAY_SETS_RECENT_H

#include "core/compare/sums.h"

struct recent_change {
    uint64_t position, hash, moment;
    uint64_t expires_at; /* by the node's own time, so that no wrong clock can hide a change for long */
};

struct recent_changes {
    struct recent_change *ring;
    uint32_t first, count, capacity;
};

/* A full ring drops its oldest change. */
void recent_add(struct recent_changes *r, const struct hearsay_allocator *memory, const struct recent_change *change);
/* Frees the ring when it becomes empty. */
void recent_expire(struct recent_changes *r, const struct hearsay_allocator *memory, uint64_t now);
/* Returns what the changes after the cut have added to the root of this range. */
uint64_t recent_after(const struct recent_changes *r, struct hearsay_range range, uint64_t cut);

#endif
