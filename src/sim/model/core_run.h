/* SPDX-License-Identifier: MIT
 *
 * The runs of the protocol core from which `sim advise` takes its figures. A run has fewer nodes, writes or bytes than asked if those would
 * cost too much, and its figures are then scaled. Cost is counted as work, not as time, so a seed gives the same answer on every machine.
 * A unit of work is an input of a node, or 200 bytes on the wire.
 *
 * The time of a write grows with the logarithm of the number of nodes. The traffic of a node stays the same, because each node of the run
 * sends as many copies as it would in the whole cluster. The traffic between sites grows with the calls that go to another site.
 * `./dev bench truth` checks the results with real agents.
 */
#ifndef HEARSAY_SIM_CORE_RUN_H
#define HEARSAY_SIM_CORE_RUN_H

#include "sim/model/spread_advice.h"

/* Runs a cluster without a store. */
struct spread_membership core_run_membership(const struct spread_need *need);

/* Runs a cluster of so many nodes with the settings of `way`. It aims at so much work, and ends at a few times as much. */
struct spread_figures core_run_store(const struct spread_need *need, const struct spread_membership *membership,
                                     const struct spread_advice *way, uint32_t nodes, double work);

#endif
