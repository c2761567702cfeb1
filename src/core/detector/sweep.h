/* SPDX-License-Identifier: MIT
 *
 * The sweep finds the members that failed together. Random probes find the last of many late. So a node that holds three fresh suspicions
 * pings its successors on each ring, and accuses the silent ones that stand before the second that answers. Each failed member thus gets
 * six independent accusers within seconds, which is enough for the shortest suspicion. The verdict still needs the final probe.
 * Up to 32 members, two suspicions start a sweep, or one if two controls are silent or controls are off. Where the rings carry no news,
 * as in such a cluster, a sweep goes on to the third that answers.
 *
 * Differs: in memberlist each suspicion and each confirmation waits for a random probe.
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
