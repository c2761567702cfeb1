/* SPDX-License-Identifier: MIT
 *
 * Where a node is in its life: its phase (phase.h), and the cluster that its data belongs to (belonging.h). Every turn has it.
 */
#ifndef HEARSAY_LIFECYCLE_LIFECYCLE_H
#define HEARSAY_LIFECYCLE_LIFECYCLE_H

#include "core/lifecycle/belonging.h"
#include "core/lifecycle/phase.h"

struct lifecycle {
    enum phase phase;
    uint64_t since; /* host time at which the phase began */
    struct belonging belonging;
    char evicted_by[HEARSAY_NAME_MAX + 1];
};

static inline void lifecycle_feed(const struct turn *turn, enum phase_input input)
{
    struct lifecycle *l = turn->lifecycle;
    enum phase next = phase_after(l->phase, input);
    if (next != l->phase) {
        l->phase = next;
        l->since = turn->host_now;
    }
}

/* The node believes nothing that it hears, and exchanges no data. */
static inline bool lifecycle_is_closed(const struct lifecycle *l)
{
    return belonging_is_on_trial(&l->belonging) || l->phase == PHASE_EVICTED;
}

#endif
