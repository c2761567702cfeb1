/* SPDX-License-Identifier: MIT
 *
 * Holds the node's phase (phase.h) and the cluster that its data belongs to (belonging.h). Every turn points to it, because all parts of
 * the core must know what the node may do at present.
 */
#ifndef HEARSAY_LIFECYCLE_LIFECYCLE_H
#define HEARSAY_LIFECYCLE_LIFECYCLE_H

#include "core/lifecycle/belonging.h"
#include "core/lifecycle/phase.h"

struct lifecycle {
    enum phase phase;
    uint64_t since;  /* host time at which the phase began */
    bool has_ticked; /* the host has loaded the node's data, and runs it */
    bool has_data;   /* the node has data, and has written in this run if it has keys; kept up to date only while it is alone */
    bool has_tried;  /* it has begun a one-off join before */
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

/* An operator's join within this time belongs to the start, so the node is unready until it ends. With much more, a failing `hearsay join`
 * could take a serving agent out of service. */
#define LIFECYCLE_START_US 1000U

/* A program that has run alone for this long may stay ready during a later join. With much less, one that is still starting could overwrite
 * the cluster's values with its defaults; with much more, a join would interrupt its service. */
#define LIFECYCLE_SERVING_US 2000000U

/* Decides whether a join without retries puts a lone node into the phase JOINING, where it is not ready. The join may fail, so a node that
 * already serves should stay ready. For an operator's join, that is every node that has finished starting. A program may be waiting for
 * its join to make it ready, and would then overwrite the cluster's values with its defaults. So it stays ready only if it has gone to work
 * although an earlier join has failed. */
static inline void lifecycle_on_one_off_join(const struct turn *turn, bool is_by_operator)
{
    struct lifecycle *l = turn->lifecycle;
    uint64_t alone_us = turn->host_now - l->since;
    bool serves_data = l->has_tried && l->has_data && l->has_ticked && alone_us >= LIFECYCLE_SERVING_US;

    l->has_tried = true;
    if (!serves_data && !(is_by_operator && alone_us >= LIFECYCLE_START_US)) {
        lifecycle_feed(turn, ON_JOIN);
    }
}

/* The node believes nothing that it hears, and exchanges no data. */
static inline bool lifecycle_is_closed(const struct lifecycle *l)
{
    return belonging_is_on_trial(&l->belonging) || phase_is_silent(l->phase);
}

#endif
