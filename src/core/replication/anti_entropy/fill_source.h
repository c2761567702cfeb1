/* SPDX-License-Identifier: MIT
 *
 * Decides from which site an almost empty node copies the whole store.
 */
#ifndef HEARSAY_REPLICATION_FILL_SOURCE_H
#define HEARSAY_REPLICATION_FILL_SOURCE_H

#include "core/replication/exchange.h"

/* Returns true if the node should pass over a peer in another site, because a member of its own site may supply at least `keys` keys.
 * waited_us: the time since it first passed one over. is_under_way: a fill is already running. */
bool fill_source_is_near(const struct exchange *e, struct turn *turn, uint64_t keys, uint64_t waited_us, bool is_under_way);

#endif
