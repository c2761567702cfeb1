/* SPDX-License-Identifier: MIT
 *
 * Removes what a wrong clock has left behind in a replica.
 */
#ifndef HEARSAY_STORE_WRONG_CLOCK_H
#define HEARSAY_STORE_WRONG_CLOCK_H

#include "core/store/replica.h"

/* Call it whenever the clock may have changed. A clock that was set back leaves three things in the future: the sealed epoch, the purge
 * line, and the epochs in which we matched each peer. This moves them back, because they would stand still until the clock reached them.
 * It also corrects the store's creation date. The entries stay unchanged. */
void wrong_clock_follow(struct replica *s, const struct turn *turn);
/* Mends a version that release 0.3.0 wrote under a clock in 1970. Such versions fell below zero and wrapped around to the year 10889, so
 * their true dates are lost. Every node maps them into epoch 1 in the same way, older seconds first. A remaining time to live counts
 * from `mark`, the last clock reading on the disk. */
struct hearsay_entry wrong_clock_unwrap(const struct hearsay_entry *wrapped, uint64_t mark);

#endif
