/* SPDX-License-Identifier: MIT
 *
 * Keeps a set's latest changes in a ring of bounded size, so that the node can compute the root that it had at an earlier moment.
 */
#include "core/sets/recent.h"

#define CHANGES_MIN 64

/* A set remembers at most this many recent changes. With far fewer, writes that are on their way would look like differences and cause
 * needless comparisons; more would cost memory under heavy writing. */
#define CHANGES_MAX 65536

static struct recent_change *nth_change(const struct recent_changes *r, uint32_t n)
{
    return &r->ring[(r->first + n) & (r->capacity - 1)];
}

static void drop_oldest_change(struct recent_changes *r)
{
    r->first = (r->first + 1) & (r->capacity - 1);
    r->count--;
}

void recent_add(struct recent_changes *r, const struct hearsay_allocator *memory, const struct recent_change *change)
{
    bool grows = r->count == r->capacity && r->capacity < CHANGES_MAX;
    if (grows && MEMORY_RESERVE(memory, r->ring, r->count, r->capacity, CHANGES_MIN)) {
        /* The changes that had wrapped around move into the new half. */
        memcpy(r->ring + r->count, r->ring, r->first * sizeof *r->ring);
    } else if (r->capacity == 0) {
        return;
    } else if (r->count == r->capacity) {
        drop_oldest_change(r);
    }

    *nth_change(r, r->count++) = *change;
}

void recent_expire(struct recent_changes *r, const struct hearsay_allocator *memory, uint64_t now)
{
    while (r->count > 0 && nth_change(r, 0)->expires_at <= now) {
        drop_oldest_change(r);
    }
    if (r->count == 0) {
        memory_free(memory, r->ring);
        *r = (struct recent_changes){0};
    }
}

uint64_t recent_after(const struct recent_changes *r, struct hearsay_range range, uint64_t cut)
{
    uint64_t hash = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        const struct recent_change *change = nth_change(r, i);
        if (change->moment > cut && range_has(range, change->position)) {
            hash += change->hash;
        }
    }
    return hash;
}
