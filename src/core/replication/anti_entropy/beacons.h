/* SPDX-License-Identifier: MIT
 *
 * Anti-entropy begins here. A *beacon* is the root of a node's Merkle tree, together with its *epoch*, the last second whose writes the
 * tree contains. It travels with each gossip round, and with pings while the store is quiet. A beacon that differs from our root of the
 * same epoch starts a repair (reconcile.h), which descends both trees (tree_diff.h).
 */
#ifndef HEARSAY_REPLICATION_BEACONS_H
#define HEARSAY_REPLICATION_BEACONS_H

#include "core/replication/anti_entropy/handover.h"
#include "core/replication/anti_entropy/reconcile.h"

/* The parts that hear the result of a comparison. */
struct beacons {
    struct exchange *exchange;
    struct reconcile *repair;
    struct standing *standing;
    struct handover *handover;
};

/* A member turned out to hold the store. It becomes a peer and hears our beacon at once. */
void beacons_greet(struct beacons *b, struct turn *turn, uint32_t slot);
/* Writes our beacon as a message that rides with a ping. Returns its size, or 0 if there is none. */
size_t beacons_write(const struct beacons *b, const struct turn *turn, uint8_t *bytes, size_t capacity);
/* Reads what a message says about the peer's store as a whole: its beacon, its sync status, and how far other members have got. */
void beacons_on_message(struct beacons *b, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m);
/* Compares the beacons that came before we had sealed their epoch. */
void beacons_compare_early(struct beacons *b, const struct turn *turn);

#endif
