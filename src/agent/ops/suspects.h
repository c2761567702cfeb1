/* SPDX-License-Identifier: MIT
 *
 * The rule of --skip-suspects, which DNS and Consul's ?passing share. An answer leaves out the instances on suspected hosts only if that
 * at most doubles the load of the others. So no answer turns empty, no canary is flooded, and a node that suspects nearly everybody after
 * an outage of its own link changes nothing. Callers weigh the instances that remain after all filters of the question.
 */
#ifndef HEARSAY_AGENT_OPS_SUSPECTS_H
#define HEARSAY_AGENT_OPS_SUSPECTS_H

#include <stdint.h>

struct suspects_balance {
    uint64_t suspected, others;    /* sums of weights */
    bool has_suspects, has_others; /* their weights may be 0 */
};

static inline void suspects_weigh(struct suspects_balance *balance, bool is_suspected, uint16_t weight)
{
    if (is_suspected) {
        balance->suspected += weight;
        balance->has_suspects = true;
    } else {
        balance->others += weight;
        balance->has_others = true;
    }
}

static inline bool suspects_can_be_skipped(const struct suspects_balance *balance)
{
    return balance->has_others && balance->others >= balance->suspected;
}

#endif
