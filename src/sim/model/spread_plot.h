/* SPDX-License-Identifier: MIT
 *
 * One SVG file that needs nothing else, with a line for each way of spreading. With several sizes it begins with rounds against nodes.
 * For the largest size it shows the nodes that do not know yet, with the theory dashed, and the load of the busiest node. It follows the
 * reader's light or dark scheme.
 */
#ifndef HEARSAY_SIM_SPREAD_PLOT_H
#define HEARSAY_SIM_SPREAD_PLOT_H

#include "sim/model/spread_report.h"

/* Most curves that can be told apart. */
#define SPREAD_PLOT_MAX 10

/* The runs have the same `ways` settings for one size after the other; at most SPREAD_PLOT_MAX. */
void spread_plot_write(FILE *out, const struct spread_run *runs, size_t count, size_t ways);

#endif
