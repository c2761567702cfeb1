/* SPDX-License-Identifier: MIT
 *
 * When this node next exchanges its list of members with another.
 */
#ifndef HEARSAY_STREAMS_SCHEDULE_H
#define HEARSAY_STREAMS_SCHEDULE_H

#include "core/streams/streams.h"

/* The next exchange comes after once to twice this time, unless it comes earlier anyway. */
void schedule_soon(struct streams *s, struct turn *turn, uint64_t after_us);
/* This node has just learned of a large cluster: its next exchange comes at a random time of the longer interval. */
void schedule_anew(struct streams *s, struct turn *turn);

#endif
