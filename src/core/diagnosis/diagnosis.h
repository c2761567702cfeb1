/* SPDX-License-Identifier: MIT
 *
 * What a member answers to the queries behind `hearsay status`, `why` and `spread`, and its metrics. These functions read the node through
 * its public API. The node calls them itself; the agent calls them with its own list of problems and its own documents.
 */
#ifndef HEARSAY_DIAGNOSIS_DIAGNOSIS_H
#define HEARSAY_DIAGNOSIS_DIAGNOSIS_H

#include "core/turn/sightings.h"
#include "core/wire/query_names.h"
#include <hearsay/problems.h>

#define VITALS_VERSION 1
#define DOCUMENT_BYTES_MAX ((size_t)1 << 20) /* a longer document is cut */
#define RECALL_VERSION 1

/* Fields 0 to 2 are the age in ms, the word for the event and, if it is another than the one asked for, the member's name. The evidence
 * follows, numbered from here on in this order; new fields are added at the end, and readers skip what they do not know. */
#define RECALL_AGE 0
#define RECALL_EVENT 1
#define RECALL_NAME 2
#define RECALL_EVIDENCE 3
static const char *const recall_evidence[] = {
    "reason",       "accuser",    "incarnation",     "probe_direct",  "probe_indirect",       "probe_stream", "probe_relays_asked",
    "probe_nacks",  "probe_acks", "probe_waited_ms", "confirmations", "confirmations_wanted", "timer_min_ms", "timer_max_ms",
    "timer_ran_ms", "own_health", "own_pause_ms",
};
#define RECALL_EVIDENCE_COUNT (sizeof recall_evidence / sizeof recall_evidence[0])

struct why_field {
    const char *text; /* NULL: it is the number, and 0 does not apply */
    uint64_t number;
};

struct vital {
    uint64_t score;             /* 0 is healthy */
    uint64_t waiting;           /* rumours that are still told */
    uint64_t pauses, paused_ms; /* how often it was not running, and how long in all */
    uint64_t probes_failed;
};

struct diagnosis {
    const struct hearsay_node *node;
    const struct hearsay_problems *problems;
    const char *name;
    uint64_t now;
    /* Finds a document for the asker with this stamp. Its data is NULL if there is none. */
    struct hearsay_bytes (*document)(void *context, struct hearsay_bytes name, uint64_t stamp, uint64_t page);
    void *context;
};

/* Returns false if the event is for the program. Else *size becomes that of the answer, 0 for none. It comes in as response_bytes_max. */
#define DIAGNOSIS_ANSWER_MAX 4096
bool diagnosis_answer(const struct diagnosis *d, const struct hearsay_event *event, uint8_t out[DIAGNOSIS_ANSWER_MAX], size_t *size);
/* The document "problems" of a node without an agent, as JSON. False if memory is out. */
bool diagnosis_write_problems(const struct diagnosis *d, uint64_t unix_ms, size_t rows, struct buffer *out);
/* Appends the value of that document's field "facts", with at most so many rows; doc/problems.md describes it. False if memory is out. */
#define FACTS_FOR_MEMBERS 48 /* all members answer at once, in small pages */
#define FACTS_MAX 1024
bool diagnosis_write_facts(const struct hearsay_node *node, uint64_t now, size_t rows, struct buffer *out);
struct vital diagnosis_vitals(const struct hearsay_node *node);
/* An array: the version, then the figures in their order. Returns the size. */
size_t diagnosis_put_vitals(const struct vital *vital, uint8_t *out, size_t size);

/* In the order of recall_evidence. */
void why_evidence(const struct hearsay_cause *cause, struct why_field out[RECALL_EVIDENCE_COUNT]);
size_t why_answer(const struct diagnosis *d, struct hearsay_bytes name, uint8_t *out, size_t size);
/* As hearsay_metrics. */
size_t metrics_print(const struct hearsay_node *node, const struct hearsay_problems *problems, char *text, size_t size);

/* When did a member first hear of a user event, and from whom? Question and answer are arrays that begin with a version; new fields are
 * added at the end, and readers skip what they do not know. Times are ages, so that no two clocks are compared. */
#define HEARING_VERSION 1
#define HEARING_BYTES (HEARSAY_NAME_MAX + 64u) /* of an answer at most */

/* Which event: its Lamport time, a hash of its payload, its name. */
struct hearing_question {
    uint64_t ltime, payload;
    struct hearsay_bytes name;
};

struct hearing_answer {
    bool has_heard;
    uint64_t age_us; /* since it was first heard */
    enum hearsay_heard how;
    struct hearsay_bytes from; /* the name of who told it; empty = it is its own, or nobody knows */
};

struct hearing_question hearing_of(const struct hearsay_hearing *hearing);
/* Answers the size; 0 when it does not fit. */
size_t hearing_put_question(const struct hearing_question *question, uint8_t *out, size_t size);
size_t hearing_put_answer(const struct hearing_answer *answer, uint8_t *out, size_t size);
/* False when it makes no sense. What is read points into the bytes. */
bool hearing_read_question(struct hearsay_bytes bytes, struct hearing_question *question);
bool hearing_read_answer(struct hearsay_bytes bytes, struct hearing_answer *answer);

/* The newest event of this name (size 0 = any) and Lamport time (0 = any) that this node remembers. */
bool hearing_find(const struct hearsay_node *node, struct hearsay_bytes name, uint64_t ltime, struct hearsay_hearing *found);
/* Our answer to this question. Answers its size, 0 = none. */
size_t hearing_answer(const struct diagnosis *d, struct hearsay_bytes question, uint8_t *out, size_t size);

#endif
