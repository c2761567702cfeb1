/* SPDX-License-Identifier: MIT
 *
 * The sweep finds members that failed together, because random probes need a long time to reach them all. A node that holds three fresh
 * suspicions pings its successors on each of the three rings (membership/rings.h). It walks on until two have answered, and accuses the
 * silent members on the way. Each failed member thus gets six accusers within seconds, which cuts its suspicion timeout to the minimum. The
 * verdict still needs the final probe.
 *
 * Differs: in memberlist each suspicion and each confirmation waits for a random probe.
 *
 * A cluster of up to 32 members needs fewer suspicions and walks further: see suspicions_needed and answers_needed in sweep.c.
 */
#ifndef HEARSAY_DETECTOR_SWEEP_H
#define HEARSAY_DETECTOR_SWEEP_H

#include "core/membership/claims.h"

struct detector;
struct sweep_target;

struct sweep {
    struct timer timer;
    uint32_t step;     /* 0 = none is under way */
    bool is_answered;  /* some member has answered during this sweep */
    uint64_t began_at; /* the start of the last sweep */
    struct sweep_ring {
        struct sweep_target *targets; /* nearest first; NULL = this ring is done */
        uint32_t count;
        uint64_t distance; /* of the last target */
    } rings[RINGS];
};

void sweep_deinit(struct sweep *s, const struct hearsay_allocator *memory);
void sweep_on_suspicion(struct detector *d, struct turn *turn);
void sweep_on_timer(struct detector *d, struct turn *turn);
/* The member has answered a ping, over UDP or TCP. */
void sweep_on_ack(struct sweep *s, uint32_t slot);

#endif
