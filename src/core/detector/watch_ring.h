/* SPDX-License-Identifier: MIT
 *
 * Who watches whom: all members stand on a ring, by the hash of their names, and each is watched by the first few behind it that are able
 * to. So everybody finds the same watchers without a word, each has as many to watch as others have, and who comes or goes changes few of
 * them.
 */
#ifndef HEARSAY_DETECTOR_WATCH_RING_H
#define HEARSAY_DETECTOR_WATCH_RING_H

#include "core/membership/members.h"

#define RING_MOST 8

/* The first `most` living and able members behind this one, nearest first, ourselves included. */
uint32_t watch_ring_watchers(const struct members *m, uint32_t slot, uint32_t most, uint32_t *slots);
/* Those whom we watch among the able, and among those who were not asked yet: at least the nearest `most` before us, nearest first. reach:
 * how far before us somebody may stand whom we watch, if each has so many watchers; UINT64_MAX = anywhere. */
uint32_t watch_ring_watched(const struct members *m, uint32_t most, uint32_t watchers, uint32_t *slots, uint64_t *reach);
/* Where it stands: before us are the lower places. */
static inline uint64_t watch_ring_place(const struct members *m, uint32_t slot)
{
    return members_at(m, slot)->identity->ring_place;
}

#endif
