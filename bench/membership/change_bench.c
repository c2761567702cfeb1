/* SPDX-License-Identifier: MIT
 *
 * What a rolling restart costs each simulated member, beside the same core with Serf's rules. The members leave and start in turn, each
 * with three seeds and its snapshot, as agents do. The figure includes the minute after the last start, in which repair may still be busy.
 */
#include "bench/lib/report.h"
#include "sim/cluster.h"

#include <hearsay/lifecycle.h>

#include <stdlib.h>

#define SECOND_US UINT64_C(1000000)
#define NODES_MAX 1000
#define SEEDS 3
#define SPACING_US 500000U
#define STOP_STEPS 8 /* a member runs on for so many spacings after the start of its leave */

static uint32_t seed_tickets[NODES_MAX];

static void give_seeds(void *, struct seat *seat)
{
    struct host *host = seat->host;
    hearsay_set_join_interval(host->node, 30000);
    (void)!hearsay_add_seeds(host->node, host_now(host), HEARSAY_SEEDS_REPEATED, SEEDS, false, false, &seed_tickets[seat->number]);
    if (seat->remembered_count > 0) {
        (void)!hearsay_add_seeds(host->node, host_now(host), HEARSAY_SEEDS_SNAPSHOT, seat->remembered_count, false, true, &(uint32_t){0});
    }
    host_drain(host);
}

static void on_event(void *, struct seat *seat, const struct hearsay_event *event)
{
    if (event->type != HEARSAY_RESOLVE_SEED) {
        return;
    }

    uint32_t number = (uint32_t)event->number;
    const struct seat *other = seat->cluster->seats[event->ticket == seed_tickets[seat->number] ? number : seat->remembered[number]];
    struct hearsay_target target = {.address = world_address(other->host->place)};
    struct hearsay_resolved_seed seed = {event->ticket, number, &target, other != seat, .has_own = other == seat};
    hearsay_seed_resolved(seat->host->node, host_now(seat->host), &seed);
}

static struct cluster *start_cluster(uint32_t count, bool plays_serf)
{
    struct cluster_options options = {.world = world_options_quiet(1), .join = give_seeds, .on_event = on_event};
    struct hearsay_options *o = &options.node;
    options.world.link.latency_us = options.world.link.jitter_us = 200;
    options.world.segment_bytes = 65536;
    hearsay_options_lan(o);
    if (plays_serf) {
        o->extensions = o->eager = o->healing = o->announce_abilities = o->watch_connections = o->final_probe = o->surveys = 0;
    }

    struct cluster *cluster = cluster_create(&options);
    cluster_grow(cluster, count, 20000);
    if (!cluster_meet(cluster, 600 * SECOND_US)) {
        report_failure("the simulated cluster did not start");
    }
    world_run(cluster->world, cluster->world->now + 70 * SECOND_US);
    return cluster;
}

static void roll(struct cluster *cluster)
{
    for (uint32_t step = 0; step < cluster->count + STOP_STEPS; step++) {
        if (step < cluster->count) {
            cluster_leave(cluster->seats[step * 37 % cluster->count]); /* so that the seeds do not stop together */
        }
        if (step >= STOP_STEPS) {
            struct seat *seat = cluster->seats[(step - STOP_STEPS) * 37 % cluster->count];
            cluster_crash(seat, false);
            cluster_boot(seat, true);
        }
        world_run(cluster->world, cluster->world->now + SPACING_US);
    }

    world_run(cluster->world, cluster->world->now + 60 * SECOND_US);
}

static int compare_numbers(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

/* Writes what each member has sent, in rising order. */
static void measure(uint32_t count, bool plays_serf, double sent_kb[])
{
    struct cluster *cluster = start_cluster(count, plays_serf);
    for (uint32_t i = 0; i < count; i++) {
        sent_kb[i] = -(double)cluster->seats[i]->host->traffic.wire_bytes_out / 1000;
    }

    roll(cluster);
    if (!plays_serf && !cluster_agrees(cluster)) {
        report_failure("the members do not agree after the restarts");
    }

    for (uint32_t i = 0; i < count; i++) {
        sent_kb[i] += (double)cluster->seats[i]->host->traffic.wire_bytes_out / 1000;
    }
    qsort(sent_kb, count, sizeof sent_kb[0], compare_numbers);
    cluster_destroy(cluster);
}

int main(int argc, char **argv)
{
    static double ours[NODES_MAX], theirs[NODES_MAX];
    uint32_t count = report_begin("change", argc, argv).is_quick ? 200 : NODES_MAX;
    measure(count, false, ours);
    measure(count, true, theirs);

    report_ratio("a rolling restart, the median simulated member", "kB", ours[count / 2], "Serf's rules", theirs[count / 2], 1);
    report_value("  the busiest seed, as a multiple of Serf's", "times", ours[count - 1] / theirs[count - 1]);
    return report_end();
}
