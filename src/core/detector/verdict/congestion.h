/* SPDX-License-Identifier: MIT
 *
 * Restraint on full links. A false alarm while members answer later than probe_timeout_ms means that a queue is probably full. Sweeps,
 * surveys and suspicions answer lost pings with more packets, and would keep it full, so they pause.
 *
 * Differs: memberlist only slows its probes, by its local health.
 */
#ifndef HEARSAY_DETECTOR_CONGESTION_H
#define HEARSAY_DETECTOR_CONGESTION_H

#include "core/turn/turn.h"

struct detector;

struct congestion {
    uint64_t since, until; /* of the latest restraint */
};

/* A suspect has turned out to be alive. */
void congestion_on_false_alarm(struct detector *d, const struct turn *turn);
/* Is the node holding back? */
bool congestion_holds(const struct detector *d, const struct turn *turn);
/* Is the link congested, or was it within the last minute? */
bool congestion_is_recent(const struct detector *d, const struct turn *turn);
/* May a full link have lost the probe of this member? Not if it is known to answer quickly. */
bool congestion_explains_loss(const struct detector *d, const struct turn *turn, uint32_t slot);

#endif
