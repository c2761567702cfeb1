/* SPDX-License-Identifier: MIT
 *
 * Whether the node may just have lost packets, or left them unread. That is so while its health score is above 0, and for a second after
 * a silence or a pause of the process. The score alone is not enough: it rises only when a probe has failed on every path, and one
 * answered probe can bring it back to 0, long before repair has brought what was lost.
 */
#ifndef HEARSAY_AGENT_DELIVERY_RECOVERY_H
#define HEARSAY_AGENT_DELIVERY_RECOVERY_H

#include "agent/agent.h"

/* Begins with zeros. Times are those of uv_now. */
struct recovery {
    const struct agent *agent;
    uv_prepare_t before_sleep;
    uint64_t probe_interval_ms;
    uint64_t packets, probes, pauses; /* the node's counters at the last look */
    uint64_t heard_at, probed_at;     /* the last packet, and the first probe since then or 0 */
    uint64_t ends_at;                 /* the second after a silence or a pause */
    uint64_t thaw_ends_at;            /* the second after a pause */
    uint64_t met_at;                  /* the start, or the last join of a member */
    uint64_t score, score_read_at;
};

/* Call it once the node runs. */
void recovery_open(struct recovery *r, const struct agent *agent);
void recovery_close(struct recovery *r);
/* Until when, as far as the node knows now; 0 = it is healthy. */
[[nodiscard]] uint64_t recovery_end_ms(struct recovery *r);
/* A member has joined, as after a partition. */
void recovery_on_join(struct recovery *r);
/* What was sent before this time may have missed the node. */
[[nodiscard]] uint64_t recovery_returned_ms(const struct recovery *r);
/* Has a pause of the process ended within the last second? */
[[nodiscard]] bool recovery_was_frozen(struct recovery *r);

#endif
