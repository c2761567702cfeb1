/* SPDX-License-Identifier: MIT
 *
 * Exact values, where the number of those who know is a Markov chain: what trials can only estimate. Doubles, no chance.
 */
#ifndef HEARSAY_SIM_PAPER_CHAIN_H
#define HEARSAY_SIM_PAPER_CHAIN_H

#include "sim/model/spread_model.h"

struct paper_chain_rounds {
    double mean, p99, sd;
};

/* Rounds until everybody knows: synchronous, distinct partners, no loss, any number of incoming calls. Time and memory grow with the
 * square of the nodes (with calls of those who know, time a little faster): for thousands. */
struct paper_chain_rounds paper_chain_rounds(enum spread_mode mode, uint32_t nodes, uint32_t fanout);

/* Push, blind, coin 1/k: the share that never hears, and copies per node. In which order calls are made does not matter to either. */
void paper_chain_blind_coin(uint32_t nodes, uint32_t k, double *residue, double *copies);

#endif
