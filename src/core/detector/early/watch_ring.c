/* SPDX-License-Identifier: MIT
 *
 * Finds the neighbours of a member on the watch ring in one pass over the members, so that no sorted ring needs to be kept. This is
 * consistent hashing as in D. Karger et al. 1997, with one position for each member.
 */
#include "core/detector/early/watch_ring.h"

static bool can_watch(const struct member *member)
{
    return member->can_watch && members_lives(member);
}

static bool might_watch(const struct member *member)
{
    return can_watch(member) || (member->state == MESSAGE_STATE_ALIVE && !member->is_asked);
}

/* Finds the members nearest to `from` that pass the test: its successors if is_behind, otherwise its predecessors. */
static uint32_t nearest(const struct members *m, uint32_t from, bool is_behind, bool (*passes)(const struct member *member), uint32_t most,
                        uint32_t *slots, uint64_t *distances)
{
    uint64_t place = watch_ring_place(m, from), span = UINT64_MAX;
    uint32_t count = 0;
    if (most > RING_MOST) {
        most = RING_MOST;
    }

    for (uint32_t slot = 0; most > 0; slot++) {
        slot = members_next_on_arc(m, slot, is_behind ? place : place - span, span);
        if (slot >= m->used) {
            break;
        }

        const struct member *member = members_at(m, slot);
        if (slot == from || member->place == MEMBERS_NONE || !passes(member)) {
            continue;
        }

        uint64_t distance = is_behind ? watch_ring_place(m, slot) - place : place - watch_ring_place(m, slot);
        if (count == most && distance >= distances[count - 1]) {
            continue;
        }

        if (count < most) {
            count++;
        }
        uint32_t at = count - 1;
        for (; at > 0 && distances[at - 1] > distance; at--) {
            distances[at] = distances[at - 1];
            slots[at] = slots[at - 1];
        }
        distances[at] = distance;
        slots[at] = slot;

        if (count == most) {
            span = distances[count - 1]; /* only nearer members matter from now on */
        }
    }
    return count;
}

uint32_t watch_ring_watchers(const struct members *m, uint32_t slot, uint32_t most, uint32_t *slots)
{
    uint64_t distances[RING_MOST];
    return nearest(m, slot, true, can_watch, most, slots, distances);
}

uint32_t watch_ring_watched(const struct members *m, uint32_t watchers, uint32_t *slots, uint64_t *reach)
{
    uint64_t distances[RING_MOST];
    uint32_t count = nearest(m, m->self, false, might_watch, RING_MOST, slots, distances);
    *reach = count < watchers || watchers == 0 ? UINT64_MAX : distances[watchers - 1];
    return count;
}
