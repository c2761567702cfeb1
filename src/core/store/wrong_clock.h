/* SPDX-License-Identifier: MIT
 *
 * Removes what a wrong clock has left behind in a replica.
 */
#ifndef HEARSAY_STORE_WRONG_CLOCK_H
#define HEARSAY_STORE_WRONG_CLOCK_H

#include "core/store/replica.h"

/*
 * Moves the sealed epoch, the purge line and the epochs of equality back if they lie ahead of the clock. Otherwise they would stand still
 * until the clock reached them. The entries stay unchanged.
 */
void wrong_clock_follow(struct replica *s, const struct turn *turn);
/* With a clock in 1970, 0.3.0 moved versions to before that year, and they wrapped around to the year 10889. Their true dates are lost.
 * They become the oldest of all, in the same order and alike on every node. What was left of a time to live counts from the last mark. */
struct hearsay_entry wrong_clock_unwrap(const struct hearsay_entry *wrapped, uint64_t mark);

#endif
