/* SPDX-License-Identifier: MIT
 *
 * Which settings of the store bring a write to all nodes in time, and what each costs. The spread model with independent timers gives the
 * number of calls that a write needs, and from it the interval. store_traffic.h gives the bytes.
 */
#ifndef HEARSAY_SIM_SPREAD_ADVICE_H
#define HEARSAY_SIM_SPREAD_ADVICE_H

#include "sim/model/spread_model.h"
#include "sim/world/sites.h"

#include <math.h>

enum { SPREAD_ADVICE_MAX = 11 };

/* As the core has them. */
enum { SPREAD_RINGS = 3, SPREAD_RINGS_ABOVE = 32, SPREAD_GOSSIP_BUDGET = 1, SPREAD_PROBE_BUDGET = 5 };

struct spread_need {
    uint32_t nodes, rumor_bytes;          /* key and value of a write */
    uint64_t seed;
    double loss, within_ms, rumors_per_s; /* writes of the whole cluster */
    uint32_t sites, site_nodes[SITES_MAX]; /* 0 = 1 */
    double site_latency_ms, site_loss;    /* one way, from site to site */
    double budget;                        /* bytes per second between all sites together; 0 = none */
    bool is_encrypted;
};

enum spread_verdict {
    SPREAD_POSSIBLE,
    SPREAD_OVER_BUDGET,
    SPREAD_TOO_FAST,   /* the interval would be below 10 ms, or the defaults are late */
    SPREAD_MISSES,     /* some nodes would not hear */
    SPREAD_OVERLOADED  /* the packets of a round cannot hold the writes */
};

struct spread_advice {
    enum spread_mode mode;
    uint32_t fanout, copies;    /* copies: that each node sends with push, or as eager copies; else 0 */
    double random_copies;       /* eager copies that go to random partners, on average; the rings carry the others */
    uint32_t retransmit_mult;   /* the option that gives so many copies */
    bool is_eager, is_default;
    double periods, complete;   /* 99th percentile until everybody knows; share of the trials in which everybody did */
    double interval_ms;
    double delivery_ms;         /* until all have a write, in 99 of 100 cases */
    double idle_bytes_per_s;    /* that the store of one node sends while nobody writes */
    double rumor_bytes;         /* sent per node and write */
    double bytes_per_s;         /* that the store of one node sends in all */
    double total_bytes_per_s;   /* with membership */
    double site_bytes_per_s;    /* of all nodes, between sites */
    double rank;                /* among those with the same verdict, the lowest is best */
    enum spread_verdict verdict;
};

/* Share of the random choices that fall on another site. Each site counts as `budget` members at most, as in the core's site_map.c. */
static inline double spread_need_crossing(const struct spread_need *need, uint32_t budget)
{
    double crossing = 0;
    for (uint32_t from = 0; from < need->sites; from++) {
        double far = 0;
        for (uint32_t to = 0; to < need->sites; to++) {
            far += to == from ? 0 : fmin(need->site_nodes[to], budget);
        }
        crossing += need->site_nodes[from] * far / (need->site_nodes[from] - 1 + far);
    }
    return crossing / need->nodes;
}

/* Of a packet to a random partner. */
static inline double spread_need_loss(const struct spread_need *need)
{
    return 1 - (1 - need->loss) * (1 - spread_need_crossing(need, SPREAD_GOSSIP_BUDGET) * need->site_loss);
}

static inline double spread_need_latency_ms(const struct spread_need *need)
{
    return 1 + spread_need_crossing(need, SPREAD_GOSSIP_BUDGET) * need->site_latency_ms;
}

static inline bool spread_need_has_rings(const struct spread_need *need)
{
    return need->nodes > SPREAD_RINGS_ABOVE;
}

/* Fills advice, the best possible one first; answers how many, 0 when memory is out. The cheapest is best, and with sites only the traffic
 * between them counts. If they fit a budget, the defaults come first, and then eager copies. */
size_t spread_advice_find(const struct spread_need *need, struct spread_advice advice[SPREAD_ADVICE_MAX]);
/* The usual time until all nodes know that a process has crashed, or that a machine is silent. The store's settings do not change it. */
double spread_advice_detection_s(const struct spread_need *need, bool is_silent);

#endif
