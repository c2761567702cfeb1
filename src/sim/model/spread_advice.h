/* SPDX-License-Identifier: MIT
 *
 * Which settings of the store bring a write to all nodes in time, and what each costs. The spread model with independent timers gives the
 * number of calls that a write needs, and from it the interval. Runs of the core give all times and bytes: see core_run.h.
 */
#ifndef HEARSAY_SIM_SPREAD_ADVICE_H
#define HEARSAY_SIM_SPREAD_ADVICE_H

#include "sim/model/spread_model.h"
#include "sim/world/sites.h"

#include <math.h>

enum { SPREAD_ADVICE_MAX = 12 };

/* As the core has them. */
enum { SPREAD_RINGS = 3, SPREAD_RINGS_ABOVE = 32, SPREAD_WRITE_RINGS_ABOVE = 4, SPREAD_GOSSIP_BUDGET = 1, SPREAD_PROBE_BUDGET = 5 };

struct spread_need {
    uint32_t nodes, rumor_bytes;          /* key and value of a write */
    uint64_t seed;
    double loss, within_ms, rumors_per_s; /* writes of the whole cluster */
    uint32_t sites, site_nodes[SITES_MAX]; /* 0 = 1 */
    double site_latency_ms, site_loss;    /* one way, from site to site */
    double budget;                        /* bytes per second between all sites together; 0 = none */
    bool is_encrypted;
    bool wants_cheapest;                  /* even if the defaults fit */
};

enum spread_verdict {
    SPREAD_POSSIBLE,
    SPREAD_OVER_BUDGET,
    SPREAD_TOO_FAST,   /* the interval would be below 10 ms, or writes are late */
    SPREAD_MISSES,     /* some nodes would not hear */
    SPREAD_OVERLOADED  /* the packets of a round cannot hold the writes */
};

/* What the store's settings do not change. */
struct spread_membership {
    uint32_t nodes;                       /* of the run */
    double bytes_per_s, site_bytes_per_s; /* of one node; of all nodes, between sites */
    double crash_s, silence_s;            /* until all know that a process has crashed, or that a machine is silent */
};

/* Traffic includes membership and all headers. */
struct spread_figures {
    uint32_t nodes;             /* of the run */
    bool is_load_scaled;        /* it had fewer or smaller writes */
    double work, settling_work; /* that it took: in all, and from the first write until the traffic was steady */
    double delivery_ms;         /* until all have a write, in 99 of 100 cases */
    double fastest_ms;
    double complete;            /* share of the writes that reached all */
    double idle_bytes_per_s;    /* that one node sends while nobody writes */
    double write_bytes;         /* sent per node and write */
    double bytes_per_s;         /* that one node sends in all */
    double site_bytes_per_s;    /* of all nodes, between sites */
};

struct spread_advice {
    enum spread_mode mode;
    uint32_t fanout, copies;    /* copies: that each node sends with push, or as eager copies; else 0 */
    uint32_t retransmit_mult;   /* the option that gives so many copies */
    bool is_eager, is_default;
    bool is_refined;            /* it had its large run */
    double periods;             /* 99th percentile of the intervals until everybody knows */
    double interval_ms;
    struct spread_figures figures;
    double rank;                /* among those with the same verdict, the lowest is best */
    enum spread_verdict plan;   /* what is known before a run */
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

/* Gossip spreads an entry for about so many rounds, but at least until its epoch is sealed. */
constexpr int SPREAD_SEALED_S = 3;
static inline double spread_advice_hot_rounds(const struct spread_advice *a)
{
    return a->mode == SPREAD_PUSH ? (double)a->copies / a->fanout + 1 : 24 - 3 * a->fanout;
}

static inline double spread_advice_hot_s(const struct spread_advice *a)
{
    return fmax(spread_advice_hot_rounds(a) * a->interval_ms / 1000, SPREAD_SEALED_S);
}

/* Fills advice, the best possible one first; answers how many. The defaults are best, then eager copies that fit a
 * budget, then the cheapest. With sites only the traffic between them counts. */
size_t spread_advice_find(const struct spread_need *need, struct spread_advice advice[SPREAD_ADVICE_MAX], struct spread_membership *membership);

/* Where the advice is unsure. Neither changes a verdict: a connection in steady use has no slow start, and most writes are in time. */
bool spread_advice_omits_slow_start(const struct spread_need *need);
bool spread_advice_may_be_late(const struct spread_need *need, const struct spread_advice *a);

#endif
