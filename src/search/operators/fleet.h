/* SPDX-License-Identifier: MIT
 *
 * Two deployments in one world, as an operator sees them. Each machine has settings, and most have a folder that outlasts the process.
 * This file does for them what agent and driver do: it judges the folder, gives the node its seeds, and resolves them.
 */
#ifndef HEARSAY_SIM_OPERATORS_FLEET_H
#define HEARSAY_SIM_OPERATORS_FLEET_H

#include "common/folder_claim.h"
#include "sim/cluster.h"

#define FLEET_MACHINES 32
#define FLEET_SEEDS 3
#define FLEET_ROUND_MS 5000U

struct settings {
    uint8_t key;       /* 0 = none */
    const char *label; /* constant; "" = none */
    bool skips_label_check;
    uint32_t seeds[FLEET_SEEDS], seed_count; /* each is the host name of a machine */
};

/* The file `seeds`. */
struct seed_file {
    bool exists;
    uint32_t count;
    struct seed_line {
        uint32_t name, address;
    } lines[4 * FLEET_SEEDS];
};

struct folder {
    struct hearsay_cluster_id id; /* number 0 = no file `cluster` */
    uint8_t key;
    const char *label;
    struct seed_file seeds;
    bool has_journal;
};

struct machine {
    struct seat *seat;
    struct settings settings;
    unsigned team, origin; /* the deployment whose settings it has, and the one whose data */
    bool is_diskless;
    bool has_missed_merge; /* its folder was out of use while two groups merged */
    bool is_lookalike;     /* its folder has got the seeds of the other deployment, and may keep them after it moves back */
    bool is_legacy;        /* it runs a program without cluster ids and store, which leaves the folder alone */
    struct folder folder;
    uint32_t disk;                     /* counts the folders that it has lost */
    uint32_t snapshot[FLEET_MACHINES]; /* the addresses of seat->remembered */
    uint32_t listed_address;           /* what its host name resolves to, until listed_until */
    uint64_t listed_until;
    struct process {
        struct settings settings; /* as it has read them */
        struct seed_file seeds;
        uint32_t seed_ticket;
        bool began_empty, saw_new_seed, has_seed_answered;
    } process;
};

struct fleet {
    struct cluster *cluster;
    struct rng rng;
    struct settings teams[2];
    struct machine machines[FLEET_MACHINES];
    uint32_t count;
    void (*on_event)(void *context, struct machine *m, const struct hearsay_event *event);
    void *context;
};

#define EACH_MACHINE(m, fleet) for (struct machine * (m) = (fleet)->machines; (m) < (fleet)->machines + (fleet)->count; (m)++)

/* The caller has set on_event and context. */
void fleet_open(struct fleet *f, struct cluster_options options);
/* A machine with the team's settings and an empty folder. It does not run yet. */
struct machine *fleet_add(struct fleet *f, unsigned team);
struct hearsay_key fleet_key(uint8_t number);

static inline struct hearsay_node *machine_node(const struct machine *m)
{
    return m->seat->host->node;
}

void machine_start(struct machine *m);
/* These stop it first. */
void machine_wipe(struct machine *m);
void machine_readdress(struct machine *m, uint64_t dns_lag_us);

#endif
