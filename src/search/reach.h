/* SPDX-License-Identifier: MIT
 *
 * Knows for how long two hosts have been able to talk to each other: both processes ran, and no fault touched them or the paths between
 * them. The checks use it to hold undisturbed nodes to their promises while others suffer.
 */
#ifndef HEARSAY_SIM_SEARCH_REACH_H
#define HEARSAY_SIM_SEARCH_REACH_H

#include "sim/cluster.h"

#define REACH_SETTLED_US 10000000U

struct reach {
    const struct cluster *cluster;
    struct reach_host *hosts; /* by number */
    uint32_t count;
};

void reach_deinit(struct reach *r);
/* Call the first whenever a fault of a host or a link begins or ends, and the second when paths between hosts change. */
void reach_update_hosts(struct reach *r);
void reach_update_paths(struct reach *r);
/* Do the hubs connect the two now, whichever each has chosen? True if they need no hub. */
bool reach_has_hubs(const struct cluster *cluster, const struct seat *a, const struct seat *b);
/* Have they reached each other for REACH_SETTLED_US? */
bool reach_is_settled(const struct reach *r, const struct seat *a, const struct seat *b);

#endif
