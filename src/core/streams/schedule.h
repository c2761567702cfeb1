/* SPDX-License-Identifier: MIT
 *
 * Moves the time of this node's next state sync, for the parts that need one earlier or later than usual.
 */
#ifndef HEARSAY_STREAMS_SCHEDULE_H
#define HEARSAY_STREAMS_SCHEDULE_H

#include "core/streams/streams.h"

/* The next exchange comes after once to twice this time, unless it comes earlier anyway. */
void schedule_soon(struct streams *s, struct turn *turn, uint64_t after_us);
/* Draws a new time within the longer interval of a large cluster, after this node has learned of one. */
void schedule_anew(struct streams *s, struct turn *turn);

#endif
