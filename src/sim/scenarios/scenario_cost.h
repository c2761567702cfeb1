/* SPDX-License-Identifier: MIT
 *
 * Finds the settings of a scenario that would keep the simulator busy for hours, such as slices of a microsecond. The size and the
 * duration of a run are no such settings: whoever asks for a large run expects a long one, and sees its progress.
 */
#ifndef HEARSAY_SIM_SCENARIO_COST_H
#define HEARSAY_SIM_SCENARIO_COST_H

#include "sim/scenarios/scenario.h"

/* If not, error names the setting and what to change. */
bool scenario_cost_is_bearable(const struct scenario *scenario, uint32_t nodes, uint64_t duration_us, char *error, size_t size);

#endif
