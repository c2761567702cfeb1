/* SPDX-License-Identifier: MIT
 *
 * See spread_advice.h. The core spreads the calls of a round over its interval, so fan-out k acts like fan-out 1 with a k-th of the
 * interval. One run of the model for each mode therefore serves all fan-outs.
 */
#include "sim/model/spread_advice.h"

#include "sim/model/store_traffic.h"

#include <hearsay/hearsay.h>
#include <stdlib.h>

#define INTERVAL_LEAST_MS 10
#define INTERVAL_MOST_MS 60000
#define FANOUT_MOST 3
#define RETRANSMIT_MULT 4 /* the default; membership uses it too, so the advice never lowers it */
#define MISSES 0.005      /* share of the writes that may be late for each of two reasons: too few copies, too few calls */
#define SPARE_CALLS 0.7   /* ln 2: turns the model's 1 % of late writes into half as many */
#define EAGER_DELAY_MS 3
#define BUSY_MS 300       /* a holder of a large value that many ask at once lets some wait so long */
#define CROSSING_CALLS 3  /* a site calls each other site once in a period; a slow write waits for so many */
#define LOSSY_PROBES 10   /* for so many probes after a lost one, a node adds random copies to the rings */
#define DETECTION_TRIPS 8 /* between sites, until all know of a failure */

static double crossing_loss(const struct spread_need *need)
{
    return 1 - (1 - need->loss) * (1 - need->site_loss);
}

/* Push leaves a node out if all copies of the others miss it. */
static void choose_copies(const struct spread_need *need, struct spread_advice *a)
{
    double others = need->nodes - 1, missed = pow(1 - (1 - spread_need_loss(need)) / others, others);
    uint32_t digits = spread_model_transmits(1, need->nodes);
    while (others * pow(missed, a->retransmit_mult * digits) > MISSES && (a->retransmit_mult + 1) * digits <= SPREAD_STOP_MAX) {
        a->retransmit_mult++;
    }
    a->copies = a->retransmit_mult * digits;
    a->complete = 1 - fmin(others * pow(missed, a->copies), 1);
}

/* Sets a->periods to the calls that each node makes until all have a write. With sites, a write spreads in its own site, waits for one of the
 * few calls to the next, and spreads there. */
static bool count_calls(const struct spread_need *need, struct spread_advice *a)
{
    uint32_t nodes = need->sites > 1 ? 2 : need->nodes;
    for (uint32_t i = 0; i < need->sites; i++) {
        nodes = need->site_nodes[i] > nodes ? need->site_nodes[i] : nodes;
    }
    struct spread_setting s = {.mode = a->mode, .nodes = nodes, .fanout = 1, .loss = spread_need_loss(need), .seed = need->seed,
                               .has_timers = true, .rounds_max = 10000,
                               .trials = nodes <= 1000 ? 1000 : nodes <= 10000 ? 400 : nodes <= 100000 ? 30 : 4};
    struct spread_result result;
    if (a->mode == SPREAD_PUSH) {
        choose_copies(need, a);
        s.stop = SPREAD_STOP_TRANSMITS;
        s.stop_after = a->copies;
    }
    if (!spread_model_run(&s, 0, NULL, NULL, &result)) {
        return false;
    }
    a->periods = result.rounds.p99 + SPARE_CALLS;
    if (need->sites > 1) {
        double arrives = 1 - crossing_loss(need), crossings = a->mode == SPREAD_PUSH ? arrives : arrives * arrives;
        a->periods += result.coverage[0] + CROSSING_CALLS / (a->mode == SPREAD_PUSH_PULL ? 2 * crossings : crossings);
    }
    return true;
}

/* Eager copies reach nearly all nodes at once, unless all copies of the writer are lost. The others pull. On the rings a node adds random
 * copies only for a while after it has lost a probe. Sets a->periods to 0 if hardly any write needs a call. */
static void count_calls_after_eager(const struct spread_need *need, struct spread_advice *a)
{
    double loss = spread_need_loss(need), rings = spread_need_has_rings(need) ? SPREAD_RINGS : 0, missed = 0;
    double probe_arrives = (1 - need->loss) * (1 - spread_need_crossing(need, SPREAD_PROBE_BUDGET) * need->site_loss);
    uint32_t random = (spread_model_transmits(a->retransmit_mult, need->nodes) + 1) / 2;
    a->copies = rings > 0 ? SPREAD_RINGS : random;
    a->random_copies = rings > 0 ? random * (1 - pow(probe_arrives, 2 * LOSSY_PROBES)) : random;
    for (int i = 0; i < 100; i++) {
        missed = pow(1 - (1 - loss) * (1 - missed), rings) * exp(-a->random_copies * (1 - loss) * (1 - missed));
    }
    double fails = fmin(1 - (1 - loss) * (1 - loss) * (1 - missed), 0.999);
    a->periods = missed * need->nodes <= MISSES ? 0 : fmax(ceil(log(MISSES / (missed * need->nodes)) / log(fails)), 1);
    if (need->sites > 1) {
        double arrives = 1 - crossing_loss(need);
        double sites_missed = (need->sites - 1) * pow(1 - arrives, rings) * exp(-a->random_copies * arrives);
        a->periods = sites_missed <= MISSES ? a->periods : fmax(a->periods, log(sites_missed / MISSES) / (arrives * arrives));
    }
    a->periods /= a->fanout;
    a->complete = 1 - pow(loss, fmin(rings + a->random_copies, need->nodes - 1));
}

/* The time that a write spends on the network. It passes about ln n nodes on its way to the last one. Push-pull needs three packets for
 * every other hop, and a large value needs a connection for each. The rings connect each site with about three others. */
static double travel_ms(const struct spread_need *need, const struct spread_advice *a)
{
    double fetch = store_traffic_is_fetched(need) ? 4 : 0, packets = (a->mode == SPREAD_PUSH_PULL ? 2 : 1) + fetch;
    double crossings = need->sites <= 3 ? need->sites > 1 : ceil(log2(need->sites));
    if (!a->is_eager) {
        return ((log(need->nodes) + 1) + (crossings + 1) * need->site_latency_ms) * packets;
    }
    double hops = (log((double)need->nodes / fmax(need->sites, 1) + 1) / log(a->copies) + 1) * (crossings + 1) + 2;
    bool has_detours = need->sites > 2 && (!spread_need_has_rings(need) || crossing_loss(need) > 0);
    double busy_ms = fetch > 0 ? BUSY_MS * spread_model_transmits(1, need->nodes) : 0;
    return hops * (1 + fetch + EAGER_DELAY_MS) + busy_ms + (crossings + has_detours) * (1 + fetch) * need->site_latency_ms;
}

/* The longest interval that is in time is the cheapest, unless writes are so many that they overflow the packets of a round. */
static void shorten_interval(const struct spread_need *need, struct spread_advice *a)
{
    struct store_traffic best = store_traffic_of(need, a, need->rumors_per_s);
    struct spread_advice shorter = *a;
    while ((shorter.interval_ms = floor(shorter.interval_ms * 0.8)) >= INTERVAL_LEAST_MS) {
        struct store_traffic traffic = store_traffic_of(need, &shorter, need->rumors_per_s);
        if (!traffic.is_overloaded && (best.is_overloaded || traffic.bytes_per_s < best.bytes_per_s * 0.9)) {
            best = traffic;
            *a = shorter;
        }
    }
}

/* Even if eager copies suffice, each node makes one call within the deadline. */
static void price(const struct spread_need *need, double membership, struct spread_advice *a)
{
    double interval_ms = floor((need->within_ms - travel_ms(need, a)) / (a->periods > 0 ? a->periods : 1));
    if (!a->is_default) {
        a->interval_ms = fmin(fmax(interval_ms, 1), INTERVAL_MOST_MS);
        shorten_interval(need, a);
    }
    struct store_traffic idle = store_traffic_of(need, a, 0), busy = store_traffic_of(need, a, need->rumors_per_s);
    double rate = need->rumors_per_s > 0 ? need->rumors_per_s : 1e-3;
    a->delivery_ms = travel_ms(need, a) + a->periods * (a->is_default ? a->interval_ms : fmax(a->interval_ms, INTERVAL_LEAST_MS));
    a->idle_bytes_per_s = idle.bytes_per_s;
    a->rumor_bytes = (store_traffic_of(need, a, rate).bytes_per_s - idle.bytes_per_s) / rate;
    a->bytes_per_s = busy.bytes_per_s;
    a->total_bytes_per_s = a->bytes_per_s + membership;
    a->site_bytes_per_s = busy.site_bytes_per_s + membership * need->nodes * spread_need_crossing(need, SPREAD_PROBE_BUDGET);
    bool is_late = a->is_default ? a->delivery_ms > need->within_ms : interval_ms < INTERVAL_LEAST_MS;
    bool is_over_budget = need->budget > 0 && a->site_bytes_per_s > need->budget;
    a->verdict = a->complete < 1 - MISSES ? SPREAD_MISSES
                 : is_late                ? SPREAD_TOO_FAST
                 : busy.is_overloaded     ? SPREAD_OVERLOADED
                 : is_over_budget         ? SPREAD_OVER_BUDGET
                                          : SPREAD_POSSIBLE;
    a->rank = need->sites > 1 ? a->site_bytes_per_s : a->bytes_per_s;
    a->rank = need->budget > 0 && a->is_eager && !is_over_budget ? -1 - a->is_default : a->rank;
}

static int compare(const void *left, const void *right)
{
    const struct spread_advice *a = left, *b = right;
    if (a->verdict != b->verdict) {
        return a->verdict < b->verdict ? -1 : 1;
    }
    return (a->rank > b->rank) - (a->rank < b->rank);
}

size_t spread_advice_find(const struct spread_need *need, struct spread_advice advice[SPREAD_ADVICE_MAX])
{
    size_t count = 0;
    for (int mode = SPREAD_PUSH; mode <= SPREAD_PUSH_PULL; mode++) {
        struct spread_advice one = {.mode = (enum spread_mode)mode, .retransmit_mult = RETRANSMIT_MULT, .complete = 1};
        if (!count_calls(need, &one)) {
            return 0;
        }
        for (one.fanout = 1; one.fanout <= FANOUT_MOST && one.fanout < need->nodes; one.fanout++) {
            advice[count] = one;
            advice[count++].periods /= one.fanout;
        }
    }
    advice[count] = (struct spread_advice){.mode = SPREAD_PULL, .fanout = 1, .retransmit_mult = RETRANSMIT_MULT, .is_eager = true};
    count_calls_after_eager(need, &advice[count++]);
    struct hearsay_options o;
    hearsay_options_lan(&o);
    advice[count] = (struct spread_advice){.mode = (enum spread_mode)(o.store_mode - HEARSAY_PUSH), .interval_ms = o.store_interval_ms,
                                           .fanout = o.store_fanout < need->nodes ? o.store_fanout : need->nodes - 1,
                                           .retransmit_mult = o.retransmit_mult, .is_eager = true, .is_default = true};
    count_calls_after_eager(need, &advice[count++]);
    double membership = store_traffic_of_membership(need);
    for (size_t i = 0; i < count; i++) {
        price(need, membership, &advice[i]);
    }
    qsort(advice, count, sizeof *advice, compare);
    return count;
}

/* A crash is checked, and again after the grace. A silent machine misses a probe, is a suspect for a time that grows with log n, and misses the
 * final probe. doc/detection.md has the steps. */
double spread_advice_detection_s(const struct spread_need *need, bool is_silent)
{
    struct hearsay_options o;
    hearsay_options_lan(&o);
    double suspicion = o.suspicion_mult * fmax(log(need->nodes) / log(10), 1);
    return ((is_silent ? (2 + suspicion) * o.probe_interval_ms : o.restart_grace_ms + 50) + DETECTION_TRIPS * need->site_latency_ms) / 1000;
}
