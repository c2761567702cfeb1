/* SPDX-License-Identifier: MIT
 *
 * The bytes that one node of a settled cluster sends, with the headers of IPv4, UDP and TCP. The store's share is calculated from the
 * messages of doc/store-wire.md, for values that do not compress. tests/sim/advice_test.sh holds it against the core, and
 * bench/truth_bench.c against agents.
 */
#ifndef HEARSAY_SIM_STORE_TRAFFIC_H
#define HEARSAY_SIM_STORE_TRAFFIC_H

#include "sim/model/spread_advice.h"

struct store_traffic {
    double bytes_per_s;
    double site_bytes_per_s; /* of all nodes, between sites */
    bool is_overloaded;      /* gossip would leave writes to repair */
};

/* With these settings, and so many writes per second in the whole cluster. */
struct store_traffic store_traffic_of(const struct spread_need *need, const struct spread_advice *settings, double rate);
/* Bytes per second of membership alone. They hardly depend on the size of the cluster, so a small one is run to measure them. */
double store_traffic_of_membership(const struct spread_need *need);
/* A value that fills more than a datagram is announced, and fetched over TCP. */
bool store_traffic_is_fetched(const struct spread_need *need);

#endif
