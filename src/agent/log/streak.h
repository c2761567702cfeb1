/* SPDX-License-Identifier: MIT
 *
 * Tells failures that go on from a few that pass. A success does not end a streak, because some requests still succeed on a slow disk, and
 * one client may fail while another is served. Only a pause does.
 */
#ifndef HEARSAY_AGENT_STREAK_H
#define HEARSAY_AGENT_STREAK_H

#include <stdint.h>

/* Begins with zeros. */
struct streak {
    uint64_t count, first_ms, last_ms, longest_pause_ms;
};

void streak_add(struct streak *streak, uint64_t now_ms);
/* Has it gone on for half a minute, with failures in at least so many different seconds? */
bool streak_is_lasting(const struct streak *streak, uint64_t least);
/* How long after the last failure its clients have probably recovered. */
uint64_t streak_patience_ms(const struct streak *streak);

#endif
