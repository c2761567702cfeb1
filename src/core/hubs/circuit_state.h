/* SPDX-License-Identifier: MIT
 *
 * The state of one circuit. Only circuits.c changes it; the simulator checks its invariants.
 */
#ifndef HEARSAY_HUBS_CIRCUIT_STATE_H
#define HEARSAY_HUBS_CIRCUIT_STATE_H

#include "core/hubs/hub_parts.h"

struct circuit {
    struct circuit *next, *previous;
    struct hearsay_address peer;
    uint32_t token, stream;         /* stream 0: the node has closed it, and the circuit sends what is left */
    struct buffer out;              /* begins at the offset `base` */
    uint64_t base, confirmed, sent; /* offsets in what we send */
    uint64_t taken;                 /* offset in what we receive */
    uint64_t waits_since;
    uint64_t timed, timed_at; /* the offset whose confirmation we time; 0 = none */
    uint64_t fastest_us;      /* the shortest round trip; 0 = unknown */
    uint32_t window, repeats;
    bool is_opening, is_broken;
};

#endif
