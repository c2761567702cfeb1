/* SPDX-License-Identifier: MIT
 *
 * Anti-entropy begins here: nodes tell each other the roots of their Merkle trees, and repair their stores if the roots differ.
 *
 * Two busy stores are never equal, because some writes are always under way. So a write enters the tree only after it has had time to
 * reach everybody. The tree contains all writes up to a certain second, its *epoch*, and only roots of the same epoch are compared.
 *
 *  1. A node sends 64 bits of its root, its epoch and its number of entries with each gossip round, or with its pings while it has nothing
 *     to gossip. That message is a *beacon*.
 *  2. The receiver looks up its own root of that epoch. If it has not reached the epoch yet, it compares once it gets there. A difference
 *     that is found so late starts no repair; the next beacon does.
 *  3. If the roots are equal, it records that the peer has all entries up to that epoch. That tells it when all peers know of a delete, so
 *     that it may purge the tombstone.
 *  4. If they differ, it starts a repair (reconcile.h), which descends both trees to the entries that differ. core/compare/walk.h has an
 *     example of that descent. An almost empty node copies the peer's entries instead, since nearly all of them differ.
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

/* Do two stores have the same entries? */
bool beacons_match(struct merkle_root ours, const struct store_message_beacon *theirs);
/* Writes our beacon as a message that rides with a ping. Returns its size, or 0 if there is none. */
size_t beacons_write(const struct beacons *b, const struct turn *turn, uint8_t *bytes, size_t capacity);
/* Steps 2 to 4, for a message with a beacon. Returns true if the roots are equal. */
bool beacons_compare(struct beacons *b, struct turn *turn, uint32_t peer, const struct store_message *m);

#endif
