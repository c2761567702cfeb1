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

/* A member turned out to hold the store. It becomes a peer and hears our beacon at once. */
void beacons_greet(struct beacons *b, struct turn *turn, uint32_t slot);
/* Writes our beacon as a message that rides with a ping. Returns its size, or 0 if there is none. */
size_t beacons_write(const struct beacons *b, const struct turn *turn, uint8_t *bytes, size_t capacity);
/* Reads what a message says about the peer's store as a whole: its beacon, its sync status, and how far other members have got. */
void beacons_on_message(struct beacons *b, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m);
/* Compares the beacons that came before we had sealed their epoch. */
void beacons_compare_early(struct beacons *b, const struct turn *turn);

#endif
