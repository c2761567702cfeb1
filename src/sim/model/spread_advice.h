/* SPDX-License-Identifier: MIT
 *
 * Which settings of the store bring a write to all nodes in time, and what each costs. The spread model with independent timers gives the
 * number of calls that a write needs, and from it the interval. store_traffic.h gives the bytes.
 */
#ifndef HEARSAY_SIM_SPREAD_ADVICE_H
#define HEARSAY_SIM_SPREAD_ADVICE_H

#include "sim/model/spread_model.h"

enum { SPREAD_ADVICE_MAX = 10 };

struct spread_need {
    uint32_t nodes, rumor_bytes;          /* key and value of a write */
    uint64_t seed;
    double loss, within_ms, rumors_per_s; /* writes of the whole cluster */
    uint32_t sites;                       /* of equal size; 0 = 1 */
    double site_latency_ms, site_loss;    /* one way, from site to site */
    double budget;                        /* bytes per second between all sites together; 0 = none */
    bool is_encrypted;
};

enum spread_verdict {
    SPREAD_POSSIBLE,
    SPREAD_OVER_BUDGET,
    SPREAD_TOO_FAST,   /* the interval would be below 10 ms */
    SPREAD_MISSES,     /* some nodes would not hear */
    SPREAD_OVERLOADED  /* the packets of a round cannot hold the writes */
};

struct spread_advice {
    enum spread_mode mode;
    uint32_t fanout, copies;    /* copies: that each node sends with push, or as eager copies; else 0 */
    uint32_t retransmit_mult;   /* the option that gives so many copies */
    bool is_eager;
    double periods, complete;   /* 99th percentile until everybody knows; share of the trials in which everybody did */
    double interval_ms;
    double idle_bytes_per_s;    /* that the store of one node sends while nobody writes */
    double rumor_bytes;         /* sent per node and write */
    double bytes_per_s;         /* that the store of one node sends in all */
    double total_bytes_per_s;   /* with membership */
    double site_bytes_per_s;    /* of all nodes, between sites */
    enum spread_verdict verdict;
};

/* Share of the packets that go to another site: nodes choose their partners at random. */
static inline double spread_need_crossing(const struct spread_need *need)
{
    return need->sites < 2 ? 0 : (1 - 1.0 / need->sites) * need->nodes / (need->nodes - 1);
}

/* Of a packet to a random partner. */
static inline double spread_need_loss(const struct spread_need *need)
{
    return 1 - (1 - need->loss) * (1 - spread_need_crossing(need) * need->site_loss);
}

static inline double spread_need_latency_ms(const struct spread_need *need)
{
    return 1 + spread_need_crossing(need) * need->site_latency_ms;
}

/* Fills advice, the cheapest possible one first; answers how many, 0 when memory is out. */
size_t spread_advice_find(const struct spread_need *need, struct spread_advice advice[SPREAD_ADVICE_MAX]);

#endif
