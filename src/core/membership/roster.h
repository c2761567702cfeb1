/* SPDX-License-Identifier: MIT
 *
 * Members that the nodes of a simulation share: a list that never changes, with its table of names. A node points to these records.
 * Before it writes to one, it gets a copy, and at the end of the turn it gives back the copies that are still equal.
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

/* Gives m, which knows only itself, a slot for each other member of from, unlisted so far. Each record is `pattern` with the identity,
 * incarnation and Lamport time that from has. `ours` is the slot of m itself in from.
 * False, with nothing changed, if these members cannot be shared. */
bool roster_adopt(struct members *m, struct turn *turn, const struct members *from, uint32_t ours, struct member pattern);
/* Gives back all records, shared or not. */
void roster_leave(struct members *m, struct turn *turn);
/* The slot of the member at this address, or MEMBERS_NONE. Only while m->has_roster_addresses. */
uint32_t roster_find_address(const struct members *m, const struct hearsay_address *address);
/* Must be called before m's table of names changes. */
void roster_own_names(struct members *m);
/* The end of a turn. */
void roster_settle(struct members *m);

#endif
