/* SPDX-License-Identifier: MIT
 *
 * What a node remembers about a member, small enough for the answer to a query: each member writes it, `hearsay why` of any node of the cluster
 * reads it. An array: the version, then one map per record, newest first, from the numbers of fields to values.
 */
#ifndef HEARSAY_RPC_RECALL_H
#define HEARSAY_RPC_RECALL_H

#include "common/explain/evidence.h"
#include "common/explain/story.h"
#include "core/diagnosis/diagnosis.h"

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
/* The evidence about this member in the sorted records, for Serf agents, which cannot collect facts. */
struct evidence *recall_as_evidence(const struct recall *recall, const char *name, int64_t now_ms);

#endif
