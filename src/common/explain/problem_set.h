/* SPDX-License-Identifier: MIT
 *
 * The problems of several members as one list. A problem that many members report appears once, with their names. The agent and `hearsay
 * doctor` both collect lists, in the JSON of GET /v1/problems.
 */
#ifndef HEARSAY_RPC_PROBLEM_SET_H
#define HEARSAY_RPC_PROBLEM_SET_H

#include "common/explain/incidents.h"

#include <jansson.h>

#define PROBLEM_SET_MAX 256 /* of each severity */
#define PROBLEM_SET_NAMES 8 /* for each problem */

struct shared_problem {
    char *id, *about, *text, *remedy;
    bool is_critical, blocks_readiness;
    int64_t since_ms;
    size_t node_count;              /* of all members that report it */
    char *nodes[PROBLEM_SET_NAMES]; /* the first of them; the rest is NULL */
};

struct problem_set {
    struct shared_problem *at; /* critical problems first */
    size_t count, critical_count;
    size_t omitted; /* reports that found no room */
};

/* Adds a member's list. Times move from the member's clock to unix_ms. False if the list cannot be read. */
bool problem_set_add(struct problem_set *set, const char *member, struct hearsay_bytes list, uint64_t unix_ms);
/* The same for a list that is parsed already, or NULL. */
bool problem_set_add_parsed(struct problem_set *set, const char *member, const json_t *list, uint64_t unix_ms);
struct problem_set problem_set_copy(const struct problem_set *set);
/* The index of the incident that explains the problem for all who report it, or -1. */
int problem_explained_by(const struct shared_problem *p, const struct incidents *incidents);
/* Appends a line for each problem of this member that no incident explains. */
void problem_set_symptoms(const struct problem_set *set, const struct incidents *incidents, const char *member, struct text *lines);
/* Appends the problems as items of a JSON list. */
void problem_set_json(const struct problem_set *set, const struct incidents *incidents, struct text *items);
void problem_set_deinit(struct problem_set *set);

#endif
