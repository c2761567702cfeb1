/* SPDX-License-Identifier: MIT
 *
 * Attended time. An input that comes long after a deadline shows that this process did not run. That time is left out, so the node
 * blames nobody for its own absence. Differs: memberlist's deadlines run on while the process does not.
 */
#ifndef HEARSAY_DETECTOR_PAUSES_H
#define HEARSAY_DETECTOR_PAUSES_H

#include "core/streams/streams.h"

struct pauses {
    uint64_t skipped_us;   /* host time - attended time */
    uint64_t paused_us;    /* of that, what counters.paused_ms tells */
    uint64_t pauses_due;   /* the deadline that the last pause went past */
    uint64_t paused_until; /* host time until which the last pause is worth mentioning */
    uint64_t announced_at; /* host time of the last announcement after a pause */
    uint32_t last_pause_ms;
    bool has_announced;
};

/* Sets the turn's times from the host's. After a long pause it exchanges lists with a few members. */
void pauses_set_time(struct pauses *p, struct streams *streams, struct turn *turn, uint64_t now);

#endif
