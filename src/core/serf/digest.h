/* SPDX-License-Identifier: MIT
 *
 * A number that stands for all that an exchange of lists tells: members with their incarnations, Serf's times of them, events and queries.
 * Two nodes that have the same number have nothing to tell each other. It is the same on every machine and in every version that asks for
 * it.
 */
#ifndef HEARSAY_SERF_DIGEST_H
#define HEARSAY_SERF_DIGEST_H

#include "core/serf/user_state.h"

/* events_from: events of earlier Lamport times do not count, since newcomers never hear them. Never 0. */
uint64_t digest_of(const struct serf *s, const struct membership *b, uint64_t events_from);

#endif
