/* SPDX-License-Identifier: MIT
 *
 * Limits the bytes and the work that repair may use per second, and for how long it may freeze the Merkle tree.
 */
#ifndef HEARSAY_REPLICATION_PACE_H
#define HEARSAY_REPLICATION_PACE_H

#include "core/store/replica.h"

#define PACE_HOLD_US UINT64_C(2000000)
#define PACE_DEBT_MAX_US 1000000u /* a node answers "busy" while free_at lies further ahead than this */

struct pace {
    uint64_t free_at;    /* repair has used up its budget until this instant */
    uint64_t hold_began; /* when a repair last began to hold the tree still */
};

void pace_charge(struct pace *pace, struct turn *turn, uint64_t bytes, uint64_t work);
bool pace_may_go_on(const struct pace *pace, const struct turn *turn);
void pace_hold_tree(struct pace *pace, struct replica *replica, struct turn *turn, uint64_t span_us);

#endif
