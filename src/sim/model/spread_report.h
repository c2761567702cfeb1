/* SPDX-License-Identifier: MIT
 *
 * Results of the spread model as a table for people, as JSON (one object per setting, each on a line), as CSV and as a plot.
 */
#ifndef HEARSAY_SIM_SPREAD_REPORT_H
#define HEARSAY_SIM_SPREAD_REPORT_H

#include "sim/model/spread_model.h"
#include "sim/model/spread_theory.h"

#include <stdio.h>

struct spread_run { /* a setting and what came of it */
    struct spread_setting setting;
    struct spread_result result;
    struct spread_theory theory;
    bool has_theory;
};

/* "push", "pull", … */
const char *spread_report_mode(enum spread_mode mode);
void spread_report_table(FILE *out, const struct spread_run *runs, size_t count);
void spread_report_json(FILE *out, const struct spread_run *runs, size_t count);
void spread_report_csv(FILE *out, const struct spread_run *runs, size_t count);

/* Most curves that can be told apart. */
#define SPREAD_PLOT_MAX 10

/* The runs have the same `ways` settings for one size after the other; at most SPREAD_PLOT_MAX. */
void spread_plot_write(FILE *out, const struct spread_run *runs, size_t count, size_t ways);

#endif
