/* SPDX-License-Identifier: MIT
 *
 * The change log: the entry ids of the last `capacity` changes, in a ring that grows when used. Numbers are of this node alone; they start at
 * a moment of the clock, so that those of an earlier life are recognised as too old, and stay below 2^53, beyond which JavaScript and jq round, until
 * the year 2248. Until commit a11a1c6b2b07 they were 64 times as large: who still has such a number is told to list again.
 */
#ifndef HEARSAY_STORE_CHANGES_H
#define HEARSAY_STORE_CHANGES_H

#include "core/base/memory.h"

#define CHANGES_MS_BITS 10 /* so many in a millisecond, on average, before a next life could reuse a number */

struct changes {
    const struct hearsay_allocator *memory;
    uint64_t *ids; /* ring of size, a power of two */
    uint32_t size, most;
    uint64_t newest; /* number of the newest change */
    uint64_t oldest; /* changes after this one are in the ring */
};

void changes_init(struct changes *c, const struct hearsay_allocator *memory, uint32_t most);
void changes_deinit(struct changes *c);
/* Forgets all changes; numbers go on from here. */
void changes_start_at(struct changes *c, uint64_t number);
/* When memory is out the log forgets what it had: watchers then list again. */
void changes_add(struct changes *c, uint64_t id);
/* The id of the first change after *number, which becomes its number. False when there is none. *number must not be too old. */
bool changes_next(const struct changes *c, uint64_t *number, uint64_t *id);
static inline bool changes_is_too_old(const struct changes *c, uint64_t number)
{
    return number < c->oldest || number > c->newest;
}

#endif
