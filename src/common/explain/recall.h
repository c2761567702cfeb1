/* SPDX-License-Identifier: MIT
 *
 * What a node remembers about a member, small enough for the answer to a query: the agent writes it, `hearsay why` of any node of the cluster
 * reads it. An array: the version, then one map per record, newest first, from the numbers of fields to values.
 */
#ifndef HEARSAY_RPC_RECALL_H
#define HEARSAY_RPC_RECALL_H

#include "common/explain/story.h"

#include <hearsay/types.h>

#define RECALL_QUERY "hearsay-why" /* its payload is the name of the member */
#define RECALL_VERSION 1

/* Fields 0 to 2 are the age in ms, the word for the event and, if it is another than the one asked for, the member's name. The evidence
 * follows, numbered from here on in this order; new fields are added at the end, and readers skip what they do not know. */
#define RECALL_AGE 0
#define RECALL_EVENT 1
#define RECALL_NAME 2
#define RECALL_EVIDENCE 3
static const char *const recall_evidence[] = {
    "reason",       "accuser",       "incarnation",          "probe_direct", "probe_indirect", "probe_stream",
    "probe_relays_asked", "probe_nacks", "probe_acks",       "probe_waited_ms", "confirmations", "confirmations_wanted",
    "timer_min_ms", "timer_max_ms",  "timer_ran_ms",         "own_health",   "own_pause_ms",
};
#define RECALL_EVIDENCE_COUNT (sizeof recall_evidence / sizeof recall_evidence[0])

struct recall_record {
    struct story_record record;
    char observer[256];
    size_t place; /* in all answers; an answer begins with its newest record */
};

struct recall {
    struct recall_record *at;
    size_t count, capacity;
    char (*observers)[256]; /* who answered, whether or not they remembered anything */
    size_t observer_count;
    bool is_silent; /* the member itself gave no sign of life; its answer clears this */
    void (*copy_text)(char *out, size_t size, struct hearsay_bytes text); /* makes a string of what a member wrote */
};

/* Adds the answer of one node about the member of this name. It leaves out what makes no sense. */
void recall_add(struct recall *recall, const char *name, struct hearsay_bytes from, struct hearsay_bytes payload, uint64_t now_ms);
/* Sorts the records by time. If none is about the member, the others' pauses explain nothing and are dropped. */
void recall_finish(struct recall *recall, const char *name);
void recall_free(struct recall *recall);
/* recall_verdict.c: what all of it amounts to, in a few sentences. */
void recall_verdict(const struct recall *recall, const char *name, char *out, size_t size);

#endif
