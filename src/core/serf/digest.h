/* SPDX-License-Identifier: MIT
 *
 * Computes one hash of all that a state sync carries: the members with their incarnations and Lamport times, the events and the clocks. Two
 * nodes with the same digest can skip the sync. Every machine and every version that asks for the digest must compute the same.
 */
#ifndef HEARSAY_SERF_DIGEST_H
#define HEARSAY_SERF_DIGEST_H

#include "core/serf/user_state.h"

/* Never returns 0. Events with a Lamport time below events_from do not count, because newcomers never hear them. */
uint64_t digest_of(const struct serf *s, const struct membership *b, uint64_t events_from);

#endif
