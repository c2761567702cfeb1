/* SPDX-License-Identifier: MIT
 *
 * Finds out whether this node's uplink is slow, from the times that its uploads take. On a fast uplink, all copies of one event or value
 * take equally long, whatever the distance. On a slow one, each copy waits for those before it.
 *
 * Members at unequal distances look like a slow uplink too. That errs on the safe side, because it only limits the uploads (fetch.c).
 */
#ifndef HEARSAY_REPLICATION_UPLOAD_TIMES_H
#define HEARSAY_REPLICATION_UPLOAD_TIMES_H

#include <stdbool.h>
#include <stdint.h>

/* A copy has waited if it took longer than the quickest by this time, plus one part in UPLOAD_JITTER_SHARE. With much less, jitter would
 * pass for a queue. With 10 ms, a stream of small events could fill an uplink of 10 Mbit/s unnoticed. */
#define UPLOAD_JITTER_US 1000U
#define UPLOAD_JITTER_SHARE 8

/* The uplink then counts as slow for this long. With much less, it would be flooded again after each pause of a stream; with much more, one
 * stalled member would limit the uploads for long. */
#define UPLOAD_SLOW_US 60000000U

struct upload_times {
    uint64_t id, quickest_us; /* of the latest event or value whose copy has arrived */
    uint64_t slow_until;
};

static inline bool upload_times_are_slow(const struct upload_times *t, uint64_t now)
{
    return now < t->slow_until;
}

static inline void upload_times_on_arrival(struct upload_times *t, uint64_t now, uint64_t id, uint64_t took_us)
{
    if (id != t->id || took_us < t->quickest_us) {
        t->id = id;
        t->quickest_us = took_us;
    } else if (took_us - t->quickest_us > UPLOAD_JITTER_US + t->quickest_us / UPLOAD_JITTER_SHARE) {
        t->slow_until = now + UPLOAD_SLOW_US;
    }
}

/* A member has asked for more before its copy arrived. A backlog consists of such uploads, so they keep a slow uplink known as slow. */
static inline void upload_times_on_overlap(struct upload_times *t, uint64_t now)
{
    if (upload_times_are_slow(t, now)) {
        t->slow_until = now + UPLOAD_SLOW_US;
    }
}

#endif
