/* SPDX-License-Identifier: MIT
 *
 * What a node wrote while its clock was far ahead, once the clock is right again: it would win against everything until that time comes,
 * and others refuse it. So it is moved back by as much as the clock was, as if that had always been right, and the others take it.
 */
#ifndef HEARSAY_STORE_CLOCK_REPAIR_H
#define HEARSAY_STORE_CLOCK_REPAIR_H

#include "core/store/replica.h"

/* Begins that, if it is needed and a peer confirms the new time: the clock is right at once, and the entries follow in turns to come.
 * False: it must wait until the disk has written; meanwhile nothing may be put. */
bool clock_repair_mend(struct replica *s, struct turn *turn);
/* Are entries still to be moved? */
static inline bool clock_repair_is_moving(const struct replica *s)
{
    return s->moving.by != 0;
}
/* Moves some of them. */
void clock_repair_go_on(struct replica *s, struct turn *turn);
/* Before a newer entry of this key comes: moves what is there first, if that is due. False: the entry must wait. */
bool clock_repair_reach(struct replica *s, struct turn *turn, uint64_t place, struct hearsay_bytes key);

#endif
