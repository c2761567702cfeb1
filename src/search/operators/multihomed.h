/* SPDX-License-Identifier: MIT
 *
 * Hosts with several network cards, whose nodes choose their own address by the table of common/advertise/own_address.h. This file does for
 * them what kernel and driver do. Two cards reach each other if they are in one network, and nothing is routed. Only the clock and the
 * agenda come from the world, whose own hosts have one source address.
 */
#ifndef HEARSAY_SIM_OPERATORS_MULTIHOMED_H
#define HEARSAY_SIM_OPERATORS_MULTIHOMED_H

#include "common/advertise/own_address.h"
#include "sim/world/world.h"

#define CAMPUS_HOSTS 8

enum card { CARD_LAN, CARD_VPN, CARD_BRIDGE, CARDS };

struct multihomed {
    struct campus *campus;
    char name[8];
    struct host_address cards[CARDS];
    struct host_addresses addresses;
    struct hearsay_node *node; /* NULL once it has stopped */
    struct own_address own;
    struct hearsay_address seed;
    uint64_t return_at; /* the end of its goodbye, or 0 */
    unsigned moves;
};

struct campus {
    struct world *world;
    struct multihomed hosts[CAMPUS_HOSTS];
    uint32_t count;
    struct campus_stream *streams;
    uint32_t stream_count;
    bool is_traced;
};

void campus_open(struct campus *c, uint64_t seed, bool is_traced);
void campus_close(struct campus *c);
void campus_run(struct campus *c, uint64_t span_us);

/* cards: a bit for each enum card. The node keeps joining the seed, which may be NULL. */
struct multihomed *multihomed_start(struct campus *c, unsigned cards, const struct hearsay_address *seed);
/* It stops when the leave is done. */
void multihomed_leave(struct multihomed *h);
void multihomed_switch_off(struct multihomed *h);

#endif
