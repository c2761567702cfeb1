/* SPDX-License-Identifier: MIT
 *
 * Finds the member that has asked the most of a list of queries. RPC and HTTP each keep a bounded list of the queries that their clients
 * may answer. When it is full, the busiest asker makes room, as in the node, so that it silences nobody else.
 */
#ifndef HEARSAY_AGENT_OPS_ASKERS_H
#define HEARSAY_AGENT_OPS_ASKERS_H

#include "core/base/bytes.h"

/* Askers are told apart by one byte of a hash, so two of them rarely count as one. */
struct askers {
    uint16_t counts[UINT8_MAX + 1];
    uint8_t busiest;
};

static inline uint8_t askers_hash(const char *name)
{
    return (uint8_t)bytes_hash(bytes_of_string(name), 0);
}

static inline void askers_count(struct askers *askers, uint8_t asker)
{
    askers->counts[asker]++;
    if (askers->counts[asker] > askers->counts[askers->busiest]) {
        askers->busiest = asker;
    }
}

#endif
