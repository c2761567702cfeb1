/* SPDX-License-Identifier: MIT
 *
 * Limits the bytes and the work that repair may use per second, and for how long it may freeze the Merkle tree.
 */
#ifndef HEARSAY_REPLICATION_PACE_H
#define HEARSAY_REPLICATION_PACE_H

#include "core/store/replica.h"

/* A repair may freeze the Merkle tree for this long, and the tree then stays unfrozen for as long. With much less, it would change in the
 * middle of a comparison; with much more, new writes would enter it late. */
#define PACE_HOLD_US UINT64_C(2000000)

/* A node answers "busy" while it is further than this behind its rate limit for repair. With much less, ordinary bursts would be refused;
 * with much more, peers could push it far beyond the limit. */
#define PACE_DEBT_MAX_US 1000000u

struct pace {
    uint64_t free_at;    /* repair has used up its budget until this instant */
    uint64_t hold_began; /* when a repair last began to hold the tree still */
};

void pace_charge(struct pace *pace, struct turn *turn, uint64_t bytes, uint64_t work);
bool pace_may_go_on(const struct pace *pace, const struct turn *turn);
void pace_hold_tree(struct pace *pace, struct replica *replica, struct turn *turn, uint64_t span_us);

#endif
