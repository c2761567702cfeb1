/* SPDX-License-Identifier: MIT
 *
 * Limits what repair may take: bytes and work per second, and the time for which the tree stands still.
 */
#ifndef HEARSAY_REPLICATION_PACE_H
#define HEARSAY_REPLICATION_PACE_H

#include "core/replication/exchange.h"

#define PACE_HOLD_US UINT64_C(2000000)

void pace_charge(struct exchange *x, struct turn *turn, uint64_t bytes, uint64_t work);
bool pace_may_go_on(const struct exchange *x, const struct turn *turn);
void pace_hold_tree(struct exchange *x, struct turn *turn, uint64_t span_us);

#endif
