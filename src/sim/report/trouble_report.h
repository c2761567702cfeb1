/* SPDX-License-Identifier: MIT
 *
 * The troubles of the network that simulated nodes have named: about whom, how soon, and by how many.
 */
#ifndef HEARSAY_SIM_TROUBLE_REPORT_H
#define HEARSAY_SIM_TROUBLE_REPORT_H

#include "sim/cluster.h"

#include <hearsay/network.h>
#include <stdio.h>

struct trouble_report {
    struct trouble_count {
        uint32_t now, most;     /* nodes that name it at one time */
        double first_s, half_s; /* when the first did, and half of all; half_s 0 = never */
    } *list;                    /* by node and kind; the owner frees it */
    size_t count;
    const struct cluster *cluster;
};

void trouble_report_look(struct trouble_report *r, const struct cluster *cluster, double at_s);
void trouble_report_text(const struct trouble_report *r, FILE *out);
/* One field of an object, with the comma before it. */
void trouble_report_json(const struct trouble_report *r, FILE *out);

#endif
