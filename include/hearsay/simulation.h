/* SPDX-License-Identifier: MIT
 *
 * For hosts that run thousands of nodes in one process.
 */
#ifndef HEARSAY_SIMULATION_H
#define HEARSAY_SIMULATION_H

#include <hearsay/hearsay.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Adds the living members of another node that this node does not know, as if it had always known them: without events, records or gossip.
 * If both nodes have a store, all these members count as holders of it, and the node gossips with a sample of them.
 * Both nodes must use the same pool, else the call returns HEARSAY_ERR_OPTION. It returns HEARSAY_ERR_NO_MEMORY if memory or members_max
 * does not suffice; the members added until then stay. */
HEARSAY_API hearsay_err hearsay_copy_members(struct hearsay_node *node, uint64_t now, const struct hearsay_node *from);

/* Raises the node's incarnation and its Lamport clocks to these values, as if it had run for years. Call it before the node joins. */
HEARSAY_API void hearsay_age_counters(struct hearsay_node *node, uint64_t now, uint32_t incarnation, uint64_t ltime);

/* Takes a step of hearsay_compact_store even if no entry has gone. A test can find stale pointers to entries with it. */
HEARSAY_API void hearsay_move_entries(struct hearsay_node *node);

/* From now on, new nodes of this pool that copy the same members share them: 12 bytes per member and node instead of 43. Nodes behave as
 * before, with one exception. A node allocates from the pool when it changes a shared member, and the process aborts if that fails. */
HEARSAY_API void hearsay_pool_share_members(struct hearsay_pool *pool);

#ifdef __cplusplus
}
#endif

#endif
