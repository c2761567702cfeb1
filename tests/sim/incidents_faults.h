/* SPDX-License-Identifier: MIT
 *
 * The faults and harmless changes that incidents_test.c injects, each with the cause that the diagnosis must name.
 */
#ifndef HEARSAY_TESTS_INCIDENTS_FAULTS_H
#define HEARSAY_TESTS_INCIDENTS_FAULTS_H

#include "sim/cluster.h"
#include "sim/world/network.h"

#include <hearsay/problems.h>

#define SECOND UINT64_C(1000000)
#define NODES_MAX 100
#define ADDED_MAX 4

struct run {
    const struct kind *kind;
    struct rng rng;
    struct cluster *cluster;
    struct seat *observer, *victim, *second; /* the second has crashed too, or is NULL */
    bool is_victim[NODES_MAX + ADDED_MAX];
    struct hearsay_problems *problems[NODES_MAX + ADDED_MAX];
    struct link bad_link;
    struct hearsay_tag site;
    uint64_t down_us, up_us; /* of a crash loop */
    const char *label;       /* of those that start from now on, or NULL */
    bool has_books;          /* all members went down together */
    uint32_t books;          /* bit n: the address book of seat n lists the victim */
    bool has_past;           /* the fault came with restarts or a move, which may be named too */
    bool is_shown;
};

enum need { NEEDS_STORE = 1, NEEDS_SITES = 2, NEEDS_LABEL = 4 };

struct kind {
    const char *name, *cause; /* NULL: nothing to report */
    const char *also;         /* causes that are true of the victims too */
    uint32_t least_nodes;
    void (*inject)(struct run *r);
    uint32_t most_nodes; /* 0 = NODES_MAX */
    unsigned needs;
};

#define KINDS 37
extern const struct kind kinds[KINDS];

/* Draws a cluster for the run's kind, lets it settle, and injects the fault. */
void run_begin(struct run *r, uint64_t seed);
void run_pass(struct run *r, uint32_t seconds);
void run_end(struct run *r);

#endif
