/* SPDX-License-Identifier: MIT
 *
 * Moves the time of this node's next state sync, for the parts that need one earlier or later than usual.
 */
#ifndef HEARSAY_STREAMS_SCHEDULE_H
#define HEARSAY_STREAMS_SCHEDULE_H

#include "core/streams/streams.h"

/* Moves the next sync to a random time between after_us and twice that from now, unless it is due earlier. Does nothing without
 * extensions. */
void schedule_soon(struct streams *s, struct turn *turn, uint64_t after_us);
/* Draws a new random time for the next sync. The interval grows with the cluster, so a node calls this after it has learned of many
 * members. */
void schedule_anew(struct streams *s, struct turn *turn);

#endif
