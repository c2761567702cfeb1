/* SPDX-License-Identifier: MIT
 *
 * The watch ring decides who watches whom. Members are ordered on a ring by the hash of their names, and each is watched by its first
 * few successors that are able to. So all nodes find the same watchers without a message, the load is even, and a join or a failure
 * changes few watchers.
 */
#ifndef HEARSAY_DETECTOR_WATCH_RING_H
#define HEARSAY_DETECTOR_WATCH_RING_H

#include "core/membership/members.h"

/* A node looks at no more than this many neighbours on the ring, which caps its own idle connections and the witnesses of a check. With
 * much fewer, a check could lack the witnesses that it needs. */
#define RING_MOST 8

/* Finds the first `most` successors of this member that live and can watch, nearest first. This node may be one of them. */
uint32_t watch_ring_watchers(const struct members *m, uint32_t slot, uint32_t most, uint32_t *slots);
/* Finds our nearest predecessors that can watch or were not asked yet, nearest first: at most RING_MOST of them.
 * Sets `reach` to the distance up to which we watch members if each has so many watchers; UINT64_MAX = the whole ring. */
uint32_t watch_ring_watched(const struct members *m, uint32_t watchers, uint32_t *slots, uint64_t *reach);
/* Returns the member's position on the ring. Predecessors have lower positions. */
static inline uint64_t watch_ring_place(const struct members *m, uint32_t slot)
{
    return members_at(m, slot)->identity->ring_place;
}

#endif
