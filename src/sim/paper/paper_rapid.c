/* SPDX-License-Identifier: MIT
 *
 * The faults of L. Suresh et al., "Stable and Consistent Membership at Scale with Rapid" (2018): one node in a hundred has a link that
 * loses packets, in one direction or most of them. How often is a healthy member declared failed? With memberlist's options and with ours.
 * Rapid answers with alerts from several observers and a consensus; we keep memberlist's protocol.
 */
#include "sim/crew.h"
#include "sim/faults.h"
#include "sim/paper/paper.h"

#include <stdlib.h>

#define NODES 100
#define SEEDS 4
#define JOIN_SPACING_US 20000u
#define PATIENCE_US 600000000u
#define QUIET_US 15000000u
#define DURATION_US 150000000u

enum { MEMBERLIST, OURS, CONFIGURATIONS };

static const struct {
    const char *name;
    struct fault fault;
} experiments[] = {
    {"hears nobody for 20 s of every 40",
     {.kind = FAULT_ISOLATE, .way = WAY_IN, .who = {.count = 1}, .for_us = 20000000, .every_us = 40000000, .until_us = 130000000}},
    {"is heard by nobody for 20 s of every 40",
     {.kind = FAULT_ISOLATE, .way = WAY_OUT, .who = {.count = 1}, .for_us = 20000000, .every_us = 40000000, .until_us = 130000000}},
    {"loses 80 % of its packets for 130 s", {.kind = FAULT_LINK, .who = {.count = 1}, .for_us = 130000000, .link = {.loss = 0.8}}},
};
#define EXPERIMENTS (sizeof experiments / sizeof experiments[0])
#define JOBS (EXPERIMENTS * CONFIGURATIONS * SEEDS)

struct run {
    const struct cluster *cluster;
    bool is_watched;
    uint32_t wrong; /* verdicts about healthy members, wherever */
};

struct table {
    uint64_t seed;
    uint32_t wrong[JOBS];
    bool has_met[JOBS];
};

static void on_event(void *context, struct seat *seat, const struct hearsay_event *event)
{
    struct run *run = context;
    (void)seat;
    if (run->is_watched && event->type == HEARSAY_MEMBER_FAILED) {
        run->wrong += !cluster_find(run->cluster, event->member.name)->is_harmed;
    }
}

/* Both configurations meet the same faults with the same seeds. */
static void run_one(void *context, uint32_t number)
{
    struct table *table = context;
    uint64_t seed = table->seed * 1000003 + number % SEEDS;
    struct fault fault = experiments[number / SEEDS / CONFIGURATIONS].fault;
    struct run run = {0};
    struct cluster_options options = {.world = world_options_quiet(seed), .on_event = on_event, .context = &run};
    fault.who.salt = seed | 1;
    hearsay_options_lan(&options.node);
    if (number / SEEDS % CONFIGURATIONS == MEMBERLIST) {
        hearsay_options_memberlist(&options.node);
    }
    options.node.compression = 0; /* costs time, changes nothing */
    struct cluster *cluster = cluster_create(&options);
    run.cluster = cluster;
    cluster_grow(cluster, NODES, JOIN_SPACING_US);
    table->has_met[number] = cluster_meet(cluster, PATIENCE_US);
    world_run(cluster->world, cluster->world->now + QUIET_US);
    run.is_watched = true;
    struct faults *faults = faults_start(cluster, &fault, 1, NULL, NULL);
    world_run(cluster->world, cluster->world->now + DURATION_US);
    table->wrong[number] = run.wrong;
    faults_destroy(faults);
    cluster_destroy(cluster);
}

bool paper_rapid(struct paper *paper)
{
    struct table table = {.seed = paper->seed};
    bool has_met = true;
    fprintf(
        paper->out,
        "\nRapid (L. Suresh et al., 2018): one of %u nodes has a bad link\n  how often a healthy member is declared failed, in %u runs\n\n"
        "  %-42s %24s %24s\n",
        NODES, SEEDS, "", "memberlist's options", "ours");
    paper_begin(paper, "Rapid", JOBS);
    crew_work(JOBS, run_one, &table, paper_done, paper);
    for (uint32_t i = 0; i < EXPERIMENTS; i++) {
        char what[128];
        uint32_t sums[CONFIGURATIONS] = {0};
        for (uint32_t k = 0; k < CONFIGURATIONS * SEEDS; k++) {
            sums[k / SEEDS] += table.wrong[i * CONFIGURATIONS * SEEDS + k];
            has_met &= table.has_met[i * CONFIGURATIONS * SEEDS + k];
        }
        snprintf(what, sizeof what, "%-42s %24u %24u", experiments[i].name, sums[MEMBERLIST], sums[OURS]);
        paper_claim(paper, what, sums[OURS] == 0);
    }
    paper_claim(paper, "every cluster had met before", has_met);
    return true;
}
