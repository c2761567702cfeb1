/* SPDX-License-Identifier: MIT
 *
 * What a cluster did while it was watched: who was found dead and how soon, who was accused wrongly, when all agreed again, what it cost
 * in messages and bytes, how soon user events and writes arrived; as text, JSON and one page of HTML.
 */
#ifndef HEARSAY_SIM_CLUSTER_REPORT_H
#define HEARSAY_SIM_CLUSTER_REPORT_H

#include "sim/faults.h"
#include "sim/trouble_report.h"

#include <stdio.h>

#define REPORT_TYPES 20

/* One look a second. */
struct report_sample {
    double at_s, coverage;        /* share of running nodes that know exactly who runs */
    uint64_t failed, wrong;       /* verdicts so far: all, and those on nodes that ran */
    uint64_t packets, bytes, stream_bytes;
    uint64_t wire_bytes, crossing_bytes; /* with headers: all, and those between sites */
    uint32_t running, queue_max;
};

struct report_death {
    uint32_t number, observers, seen; /* who lived to see it, and how many did */
    uint64_t at, first_at, last_at;
    bool is_over;                     /* it started again */
};

enum { REPORT_SHARES = 4 };
extern const unsigned report_shares[REPORT_SHARES]; /* 50, 90, 99, 100 percent */

struct report_news {
    uint32_t number, hearers, seen;   /* who sent the event, who lived to hear it, and how many did */
    uint64_t hash, at, last_at;
    uint64_t reached_at[REPORT_SHARES]; /* when so many percent of them had; 0 = never */
    uint8_t *holders;                 /* of a write: a bit for each node that was counted */
    uint32_t holders_max;
};

/* User events, or writes to the store. */
struct report_news_list {
    struct report_news *at;
    size_t count;
};

/* A span in which a fault was active. */
struct report_mark {
    const struct fault *fault; /* borrowed from the faults */
    uint64_t at, until;
    uint32_t open;             /* begins that have not ended yet */
};

/* What the computer spent on it; whoever has a clock fills it in. */
struct report_cost {
    double meeting_s, watching_s;     /* of one core: until all knew each other, and since */
    uint64_t peak_bytes;
};

struct cluster_report {
    struct cluster *cluster;
    uint64_t began_at, inputs_before;
    uint64_t messages[REPORT_TYPES], message_bytes[REPORT_TYPES];
    uint64_t verdicts, wrong, wrong_of_healthy, wrong_at_healthy;
    uint64_t indirect_probes;         /* answered only through a relay, by the nodes that run at the end */
    struct {
        uint64_t count, found, bytes, depth_max;
    } repairs;                        /* of the store, that found differences */
    struct report_sample *samples;
    size_t sample_count;
    struct report_death *deaths;
    size_t death_count;
    struct report_news_list events, writes;
    struct report_mark *marks;
    size_t mark_count;
    uint64_t wire_before[SITES_MAX][SITES_MAX];
    struct trouble_report troubles;
    struct report_cost cost;
    double converged_s;               /* since when all have agreed, at the end; -1 = they do not */
    struct host_traffic before;
};

struct cluster_report *report_create(struct cluster *cluster);
void report_destroy(struct cluster_report *report);
/* For the cluster's hooks and the faults'. */
void report_on_event(struct cluster_report *report, struct seat *seat, const struct hearsay_event *event);
void report_on_packet(struct cluster_report *report, struct hearsay_bytes bytes);
void report_on_fault(void *report, const struct fault *fault, bool begins);
/* Watching begins; then a look every second, until the end. */
void report_run(struct cluster_report *report, uint64_t duration_us);

/* Bytes with headers that one site has sent to another since watching began. */
uint64_t report_site_bytes(const struct cluster_report *report, uint32_t from, uint32_t to);
/* Bytes that a node holds, on average; what all share not included. */
uint64_t report_node_bytes(const struct cluster_report *report);

void report_text(const struct cluster_report *report, FILE *out);
void report_json(const struct cluster_report *report, const char *scenario, uint64_t seed, bool is_compressed, FILE *out);
void report_page(const struct cluster_report *report, const char *title, const char *description, FILE *out);

#endif
