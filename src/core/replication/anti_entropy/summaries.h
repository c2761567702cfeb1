/* SPDX-License-Identifier: MIT
 *
 * A beacon (beacons.h) does not travel alone. Its message can also bring the peer's sync status, its deletion markers, and how far the
 * other members have got. This part reads all that, and finds a root to compare with when a beacon is early, late or from a wrong clock.
 */
#ifndef HEARSAY_REPLICATION_SUMMARIES_H
#define HEARSAY_REPLICATION_SUMMARIES_H

#include "core/replication/anti_entropy/beacons.h"

/* A member turned out to hold the store. It becomes a peer and hears our beacon at once. */
void summaries_greet(struct beacons *b, struct turn *turn, uint32_t slot);
/* Reads what a message says about the peer's store as a whole. */
void summaries_on_message(struct beacons *b, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m);
/* Compares the beacons that came before we had sealed their epoch. */
void summaries_compare_early(struct beacons *b, const struct turn *turn);

#endif
