/* SPDX-License-Identifier: MIT
 *
 * What a node wrote while its clock was far ahead, once the clock is right again: it would win against everything until that time comes,
 * and others refuse it. So it is moved back by as much as the clock was, as if that had always been right, and the others take it.
 */
#ifndef HEARSAY_STORE_CLOCK_REPAIR_H
#define HEARSAY_STORE_CLOCK_REPAIR_H

#include "core/turn/turn.h"

struct replica;

/* The walk through all entries that moves them. */
struct clock_repair {
    uint64_t by;        /* entries beyond limit move back by this much; 0 = no repair is running */
    uint64_t limit;     /* UINT64_MAX = nothing moves, and all entries are saved again */
    uint64_t own_limit; /* our own entries move from here on; at most limit */
    uint64_t jump;      /* the newest moment before our clock jumped; 0 = unknown */
    uint64_t at;        /* the key hash reached */
    unsigned rank;
    bool is_unsaved; /* the disk has refused a moved entry, and still has its old version */
};

/* Sets the clock back by its excess, and moves the first entries. No repair may be running, and no write may wait for the disk. */
void clock_repair_begin(struct replica *s, struct turn *turn);
/* Are entries still to be moved? */
static inline bool clock_repair_is_moving(const struct clock_repair *repair)
{
    return repair->by != 0;
}
/* The disk has taken a batch. If it had refused moved entries, a walk saves all again: a restart would move them a second time. */
void clock_repair_on_saved(struct clock_repair *repair);
/* Moves some of them. */
void clock_repair_go_on(struct replica *s, struct turn *turn);
/* Before a newer entry of this key comes: moves what is there first, if that is due. False: the entry must wait. */
bool clock_repair_reach(struct replica *s, struct turn *turn, uint64_t place, struct hearsay_bytes key);

#endif
