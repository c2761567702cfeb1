/* SPDX-License-Identifier: MIT
 *
 * See spread_model.h: the trials of a setting on several threads, and their statistics. Every outcome is kept and summed up in the order of
 * the trials, so that the number of threads leaves no trace.
 */
#include "sim/model/spread_model.h"

#include "sim/crew.h"
#include "sim/model/spread_trial.h"

#include <math.h>
#include <pthread.h>
#include <stdlib.h>

struct trials {
    const struct spread_setting *setting;
    struct spread_outcome *outcomes;
    pthread_mutex_t lock;
    uint64_t curve[SPREAD_CURVE_MAX];
    uint32_t longest;
};

uint32_t spread_model_transmits(uint32_t multiplier, uint32_t nodes)
{
    uint32_t digits = 0;
    for (uint64_t power = 1; power < (uint64_t)nodes + 1; power *= 10) {
        digits++;
    }
    return multiplier * digits;
}

uint32_t spread_model_default_trials(uint32_t nodes)
{
    return nodes <= 1000 ? 1000 : nodes <= 10000 ? 200 : nodes <= 100000 ? 20 : 3;
}

const char *spread_model_refuse(const struct spread_setting *setting)
{
    if (setting->nodes < 2 || setting->nodes > SPREAD_NODES_MAX) {
        return "nodes must be 2 to 10000000";
    }
    if (setting->fanout < 1 || setting->fanout > SPREAD_FANOUT_MAX) {
        return "the fan-out must be 1 to 64";
    }
    if (setting->fanout >= setting->nodes && setting->mode <= SPREAD_PUSH_PULL) {
        return "the fan-out must be smaller than the number of nodes, since nobody calls itself";
    }
    if (!(setting->loss >= 0 && setting->loss < 1)) {
        return "loss must be at least 0 and below 1";
    }
    if (setting->stop != SPREAD_STOP_NEVER && (setting->stop_after < 1 || setting->stop_after > SPREAD_STOP_MAX)) {
        return "the number of a stopping rule must be 1 to 255";
    }
    if (setting->origins > setting->nodes || (setting->origins > 1 && setting->mode > SPREAD_PUSH_PULL)) {
        return "more nodes know at the start than can be";
    }
    if (setting->trials < 1 || setting->rounds_max < 1) {
        return "at least one trial and one round are needed";
    }
    return NULL;
}

/* Without memory, the outcome stays zero. */
static void run_trial(void *context, uint32_t number)
{
    struct trials *all = context;
    struct spread_outcome *outcome = &all->outcomes[number];
    struct spread_curve curve = {};
    if (!spread_trial_run(all->setting, number, outcome, &curve)) {
        return;
    }

    pthread_mutex_lock(&all->lock);
    for (size_t i = 0; i < SPREAD_CURVE_MAX; i++) {
        all->curve[i] += i < curve.count ? curve.known[i] : outcome->reached;
    }
    all->longest = curve.count > all->longest ? curve.count : all->longest;
    pthread_mutex_unlock(&all->lock);
}

int spread_model_compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

struct spread_statistic spread_model_summary(double *values, uint32_t count)
{
    struct spread_statistic s = {.trials = count};
    double sum = 0, squares = 0;
    for (uint32_t i = 0; i < count; i++) {
        sum += values[i];
    }
    s.mean = sum / count;
    for (uint32_t i = 0; i < count; i++) {
        squares += (values[i] - s.mean) * (values[i] - s.mean);
    }
    s.sd = count > 1 ? sqrt(squares / (count - 1)) : 0;
    qsort(values, count, sizeof *values, spread_model_compare);
    s.p50 = values[(uint32_t)(((uint64_t)count * 50 + 99) / 100) - 1];
    s.p99 = values[(uint32_t)(((uint64_t)count * 99 + 99) / 100) - 1];
    s.max = values[count - 1];
    double spread = 3.29 * sqrt(0.99 * 0.01 * count), rank = 0.99 * count;
    s.p99_least = values[(uint32_t)fmax(floor(rank - spread) - 1, 0)];
    bool is_open = pow(0.99, count) > 0.001; /* too few trials: the true p99 may be above all of them */
    s.p99_most = is_open ? INFINITY : values[(uint32_t)fmin(ceil(rank + spread), count - 1.0)];
    return s;
}

static double value_of(const struct spread_outcome *o, int which, double nodes)
{
    const double values[] = {o->last_at,    (double)o->payloads / nodes, (double)o->messages / nodes, 1 - o->reached / nodes, o->busiest,
                             o->connections};
    return values[which];
}

static void summarise(const struct trials *all, double *values, struct spread_result *result)
{
    const struct spread_setting *setting = all->setting;
    uint32_t count = setting->trials, complete = 0;
    struct spread_statistic *const targets[] = {&result->rounds,  &result->payloads, &result->messages,
                                                &result->residue, &result->busiest,  &result->connections};
    for (int which = 0; which < 6; which++) {
        for (uint32_t i = 0; i < count; i++) {
            values[i] = value_of(&all->outcomes[i], which, setting->nodes);
        }
        *targets[which] = spread_model_summary(values, count);
    }
    for (int share = 0; share < 3; share++) {
        uint32_t reached = 0;
        double sum = 0;
        for (uint32_t i = 0; i < count; i++) {
            double at = all->outcomes[i].reach_at[share];
            sum += at >= 0 ? at : 0;
            reached += at >= 0;
        }
        result->coverage[share] = reached > 0 ? sum / reached : 0;
        result->coverage_share[share] = (double)reached / count;
    }
    for (uint32_t i = 0; i < count; i++) {
        complete += all->outcomes[i].reached == setting->nodes;
    }
    result->complete = (double)complete / count;
    for (size_t i = 0; i < SPREAD_CURVE_MAX; i++) {
        result->curve[i] = (double)all->curve[i] / count / setting->nodes;
    }
    result->curve_per_round = setting->has_timers && setting->mode <= SPREAD_PUSH_PULL ? SPREAD_CURVE_TIMERS : 1;
    result->curve_count = all->longest < SPREAD_CURVE_MAX ? all->longest + 1 : SPREAD_CURVE_MAX;
}

bool spread_model_run(const struct spread_setting *setting, unsigned threads, void (*is_done)(void *context, uint32_t trials), void *context,
                      struct spread_result *result)
{
    struct trials all = {.setting = setting, .lock = PTHREAD_MUTEX_INITIALIZER};
    all.outcomes = calloc(setting->trials, sizeof *all.outcomes);
    double *values = calloc(setting->trials, sizeof *values);
    bool is_fine = all.outcomes != NULL && values != NULL;
    if (is_fine) {
        crew_work(threads, setting->trials, run_trial, &all, is_done, context);
    }
    for (uint32_t i = 0; is_fine && i < setting->trials; i++) {
        if (all.outcomes[i].reached == 0) { /* the memory may suffice for one trial at a time */
            run_trial(&all, i);
            is_fine = all.outcomes[i].reached > 0;
        }
    }
    if (is_fine) {
        summarise(&all, values, result);
    }
    free(all.outcomes);
    free(values);
    return is_fine;
}
