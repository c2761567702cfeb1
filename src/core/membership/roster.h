/* SPDX-License-Identifier: MIT
 *
 * A roster is a constant list of members, with its table of names, that the nodes of a simulation share to save memory. A node points to
 * these records and copies one before it writes to it. At the end of the turn, it gives back the copies that are still equal.
 */
#ifndef HEARSAY_MEMBERSHIP_ROSTER_H
#define HEARSAY_MEMBERSHIP_ROSTER_H

#include "core/membership/members.h"

struct roster {
    uint32_t references, count;
    struct table names;
    struct table hosts;      /* the first member at each IPv4 address */
    uint64_t *ring_places;   /* in the same block, behind the members */
    struct member members[]; /* and an empty one behind them, for slots that are added later */
};

/* Gives `m`, which knows only itself, a slot for each other member of `from`. These slots are not listed yet. Each record is `pattern`
 * with the identity, incarnation and Lamport time from `from`. `ours` is the slot of m's own member in `from`. Returns false, and
 * changes nothing, if these members cannot be shared. */
bool roster_adopt(struct members *m, struct turn *turn, const struct members *from, uint32_t ours, struct member pattern);
/* Gives back all records, shared or not. */
void roster_leave(struct members *m, struct turn *turn);
/* The slot of the member at this address, or MEMBERS_NONE. Only while m->has_roster_addresses. */
uint32_t roster_find_address(const struct members *m, const struct hearsay_address *address);
/* Must be called before m's table of names changes. */
void roster_own_names(struct members *m);
/* Gives back the unchanged copies. Each turn ends with this. */
void roster_settle(struct members *m);

#endif
