/* SPDX-License-Identifier: MIT
 *
 * What agents ask each other about a user event (when did you first hear of it, and from whom?) and answer. Both are arrays that begin with
 * a version; new fields are added at the end, and readers skip what they do not know. Times are ages, so that no two clocks are compared.
 */
#ifndef HEARSAY_AGENT_HEARING_H
#define HEARSAY_AGENT_HEARING_H

#include "agent/agent.h"

#define HEARING_QUERY "hearsay-spread"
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
bool hearing_find(const struct agent *agent, struct hearsay_bytes name, uint64_t ltime, struct hearsay_hearing *found);
/* Our answer to this question. Answers its size, 0 = none. */
size_t hearing_answer(const struct agent *agent, struct hearsay_bytes question, uint8_t *out, size_t size);

#endif
