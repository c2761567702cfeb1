/* SPDX-License-Identifier: MIT
 *
 * hearsay sim items: how long one item takes to reach all nodes, compared with sending it to one.
 */
#include "cli/sim/sim.h"
#include "cli/base/value.h"
#include "sim/item_cluster.h"
#include "common/rpc/json.h"

#include <stdio.h>

#define PATIENCE_TIMES 100
#define PATIENCE_US 120000000u

static const char *nodes = "100", *mib = "16", *mbit = "100", *latency = "1ms", *liars = "0", *crashes = "0", *seed = "1";
static bool judges;

struct item_trial {
    uint64_t nodes, mib, mbit, latency_ms, liars, crashes, seed;
    uint64_t one_us, all_us, bytes_in_max, probes, probes_failed;
    bool is_finished;
};

static bool read_trial(struct item_trial *t)
{
    return value_number("nodes", nodes, 2, 2000, &t->nodes) && value_number("mib", mib, 1, 1024, &t->mib) &&
           value_number("mbit", mbit, 1, 25000, &t->mbit) && value_number("liars", liars, 0, t->nodes - 1, &t->liars) &&
           value_number("crashes", crashes, 0, t->nodes - 1, &t->crashes) && value_number("seed", seed, 0, UINT64_MAX, &t->seed) &&
           value_span("latency", latency, &t->latency_ms) &&
           (t->latency_ms <= 200 || command_misused("--latency %s: give at most 200ms", latency));
}

static void run_trial(struct item_cluster *c, struct item_trial *t)
{
    struct world *world = c->cluster->world;
    uint64_t began = world->now;

    for (uint32_t seat = 0; seat < t->nodes; seat++) {
        c->disks[seat].judges = judges;
        c->disks[seat].conduct = seat >= t->nodes - t->liars ? ITEM_LYING : ITEM_HONEST;
    }

    uint32_t item = item_cluster_send(c, 0, t->mib << 20, false);
    t->one_us = (t->mib << 23) / t->mbit;

    world_run(world, began + t->one_us / 2);
    for (uint32_t seat = 1; seat <= t->crashes; seat++) {
        item_cluster_crash(c, seat);
        item_cluster_boot(c, seat);
    }

    t->is_finished = item_cluster_finish(c, item, PATIENCE_TIMES * t->one_us + PATIENCE_US);
    t->all_us = world->now - began;

    for (uint32_t seat = 0; seat < t->nodes; seat++) {
        const struct hearsay_counters *counters = hearsay_counters(c->cluster->seats[seat]->host->node);
        t->bytes_in_max = max_u64(t->bytes_in_max, item_cluster_bytes_in(c, seat));
        t->probes += counters->probes;
        t->probes_failed += counters->probes_failed;
    }
}

static void print_trial(const struct item_cluster *c, const struct item_trial *t)
{
    double all_s = (double)t->all_us / 1e6, one_s = (double)t->one_us / 1e6, received = (double)t->bytes_in_max / (double)(t->mib << 20);
    double wait_ms = (double)c->packet_wait_us / 1e3 / (double)c->packets, wait_max_ms = (double)c->packet_wait_max_us / 1e3;
    unsigned long long probes = t->probes, failed = t->probes_failed;

    if (command_is_json) {
        json_print(stdout, FIELDS(field_bool("finished", t->is_finished), field_rounded("all_s", all_s, 6),
                                  field_rounded("one_s", one_s, 6), field_rounded("received_max", received, 6),
                                  field_rounded("packet_wait_ms", wait_ms, 6), field_rounded("packet_wait_max_ms", wait_max_ms, 6),
                                  field_uint("probes", probes), field_uint("probes_failed", failed)));
        return;
    }

    printf("%s %u nodes have the item after %.2f s: %.2f times the %.2f s of sending it to one.\n", t->is_finished ? "All" : "Not all",
           (unsigned)t->nodes, all_s, all_s / one_s, one_s);
    printf("No node received more than %.4f times the item.\n", received);
    printf("Packets waited %.1f ms behind pieces on average, and at most %.1f ms. %llu of %llu probes failed.\n", wait_ms, wait_max_ms,
           failed, probes);
}

static int run_sim_items(void)
{
    struct item_trial t = {.nodes = 0};
    if (!read_trial(&t)) {
        return EXIT_USAGE;
    }
    struct link link = {.latency_us = (uint32_t)t.latency_ms * 1000, .bytes_per_second = (uint32_t)t.mbit * 125000};
    struct item_cluster *c = item_cluster_create((uint32_t)t.nodes, (struct world_options){.seed = t.seed, .link = link});
    run_trial(c, &t);
    print_trial(c, &t);
    item_cluster_destroy(c);
    return t.is_finished ? EXIT_DONE : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"nodes", FLAG_TEXT, &nodes, "N", "2 to 2000 (default 100)"},
    {"mib", FLAG_TEXT, &mib, "N", "size of the item in MiB (default 16)"},
    {"mbit", FLAG_TEXT, &mbit, "N", "Mbit/s of each node, in each direction (default 100)"},
    {"latency", FLAG_TEXT, &latency, "TIME", "from one node to another (default 1ms)"},
    {"judge", FLAG_SWITCH, &judges, NULL, "each node checks the whole item before it passes pieces on"},
    {"liars", FLAG_TEXT, &liars, "N", "nodes that serve wrong bytes (default 0)"},
    {"crashes", FLAG_TEXT, &crashes, "N", "nodes that are killed and restarted during the transfer (default 0)"},
    {"seed", FLAG_TEXT, &seed, "S", "the same seed gives the same figures (default 1)"},
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    {.name = NULL},
};

const struct command command_sim_items = {
    .name = "sim items",
    .summary = "simulate how a large item reaches all nodes",
    .usage = "sim items [flags]",
    .text =
        "  Runs real nodes on a simulated network and sends one item. Every byte is simulated, so the run takes longer with more nodes\n"
        "  and a larger item. Exit code 1 if a node did not get it.\n\n"
        "    hearsay sim items --nodes 50 --mib 8 --liars 5\n",
    .flags = flags,
    .run_bare = run_sim_items,
};
