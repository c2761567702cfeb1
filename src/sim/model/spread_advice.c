/* SPDX-License-Identifier: MIT
 *
 * See spread_advice.h. The core spreads the calls of a round over its interval, so fan-out k acts like fan-out 1 with a k-th of the
 * interval. One run of the model for each mode therefore serves all fan-outs.
 */
#include "sim/model/spread_advice.h"

#include "sim/model/store_traffic.h"

#include <math.h>
#include <stdlib.h>

#define INTERVAL_LEAST_MS 10
#define INTERVAL_MOST_MS 60000
#define FANOUT_MOST 3
#define RETRANSMIT_MULT 4 /* the default; membership uses it too, so the advice never lowers it */
#define MISSES 0.005      /* share of the writes that may be late for each of two reasons: too few copies, too few calls */
#define SPARE_CALLS 0.7   /* ln 2: turns the model's 1 % of late writes into half as many */
#define EAGER_DELAY_MS 3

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

/* Sets a->periods to the calls that each node makes until all have a write. */
static bool count_calls(const struct spread_need *need, struct spread_advice *a)
{
    struct spread_setting s = {.mode = a->mode, .nodes = need->nodes, .fanout = 1, .loss = spread_need_loss(need), .seed = need->seed,
                               .has_timers = true, .rounds_max = 10000,
                               .trials = need->nodes <= 1000 ? 1000 : need->nodes <= 10000 ? 400 : need->nodes <= 100000 ? 30 : 4};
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
    return true;
}

/* Eager copies reach nearly all nodes at once, unless all copies of the writer are lost. The others pull. */
static void count_calls_after_eager(const struct spread_need *need, struct spread_advice *a)
{
    double loss = spread_need_loss(need), missed = 0;
    a->copies = (spread_model_transmits(a->retransmit_mult, need->nodes) + 1) / 2;
    for (int i = 0; i < 100; i++) {
        missed = exp(-(double)a->copies * (1 - loss) * (1 - missed));
    }
    double fails = fmin(1 - (1 - loss) * (1 - loss) * (1 - missed), 0.999);
    a->periods = fmax(ceil(log(MISSES / (missed * need->nodes)) / log(fails)), 1);
    a->complete = 1 - pow(loss, a->copies < need->nodes ? a->copies : need->nodes - 1);
}

/* The time that a write spends on the network. It passes about ln n nodes on its way to the last one. Push-pull needs three packets for
 * every other hop, and a large value needs a connection for each. */
static double travel_ms(const struct spread_need *need, const struct spread_advice *a)
{
    double latency_ms = spread_need_latency_ms(need), fetch = store_traffic_is_fetched(need) ? 4 : 0;
    if (a->is_eager) {
        return (log(need->nodes) / log(a->copies) + 3) * ((1 + fetch) * latency_ms + EAGER_DELAY_MS) + 2 * need->site_latency_ms;
    }
    return (log(need->nodes) + 1) * ((a->mode == SPREAD_PUSH_PULL ? 2 : 1) + fetch) * latency_ms;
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

static void price(const struct spread_need *need, double membership, struct spread_advice *a)
{
    double interval_ms = floor((need->within_ms - travel_ms(need, a)) / a->periods);
    a->interval_ms = fmin(fmax(interval_ms, 1), INTERVAL_MOST_MS);
    shorten_interval(need, a);
    struct store_traffic idle = store_traffic_of(need, a, 0), busy = store_traffic_of(need, a, need->rumors_per_s);
    double rate = need->rumors_per_s > 0 ? need->rumors_per_s : 1e-3;
    a->idle_bytes_per_s = idle.bytes_per_s;
    a->rumor_bytes = (store_traffic_of(need, a, rate).bytes_per_s - idle.bytes_per_s) / rate;
    a->bytes_per_s = busy.bytes_per_s;
    a->total_bytes_per_s = a->bytes_per_s + membership;
    a->site_bytes_per_s = a->total_bytes_per_s * need->nodes * spread_need_crossing(need);
    bool is_over_budget = need->budget > 0 && a->site_bytes_per_s > need->budget;
    a->verdict = a->complete < 1 - MISSES          ? SPREAD_MISSES
                 : interval_ms < INTERVAL_LEAST_MS ? SPREAD_TOO_FAST
                 : busy.is_overloaded              ? SPREAD_OVERLOADED
                 : is_over_budget                  ? SPREAD_OVER_BUDGET
                                                   : SPREAD_POSSIBLE;
}

static int compare(const void *left, const void *right)
{
    const struct spread_advice *a = left, *b = right;
    if (a->verdict != b->verdict) {
        return a->verdict < b->verdict ? -1 : 1;
    }
    return (a->bytes_per_s > b->bytes_per_s) - (a->bytes_per_s < b->bytes_per_s);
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
    double membership = store_traffic_of_membership(need);
    for (size_t i = 0; i < count; i++) {
        price(need, membership, &advice[i]);
    }
    qsort(advice, count, sizeof *advice, compare);
    return count;
}
