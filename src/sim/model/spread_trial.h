/* SPDX-License-Identifier: MIT
 *
 * One trial of the spread model, and what came of it.
 */
#ifndef HEARSAY_SIM_SPREAD_TRIAL_H
#define HEARSAY_SIM_SPREAD_TRIAL_H

#include "sim/model/spread_model.h"

struct spread_outcome {
    double last_at;     /* when the last node that hears has heard */
    double reach_at[3]; /* when 50, 90, 99 % knew, -1 = never */
    uint64_t payloads, messages;
    uint32_t reached, busiest, connections;
};

struct spread_curve {
    uint32_t known[SPREAD_CURVE_MAX]; /* nodes, after 0, 1, 2 … steps */
    uint32_t count;
};

/* Runs the trial of this number, and appends its steps to the curve. False when memory is out. */
bool spread_trial_run(const struct spread_setting *setting, uint32_t number, struct spread_outcome *outcome, struct spread_curve *curve);

#endif
