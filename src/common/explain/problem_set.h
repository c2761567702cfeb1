/* SPDX-License-Identifier: MIT
 *
 * The problems of several members as one list. A problem that many members report appears once, with their names. The agent and `hearsay
 * doctor` both collect lists, in the JSON of GET /v1/problems.
 */
#ifndef HEARSAY_RPC_PROBLEM_SET_H
#define HEARSAY_RPC_PROBLEM_SET_H

#include <hearsay/types.h>
#include <jansson.h>

#define PROBLEM_SET_MAX 256 /* of each severity */
#define PROBLEM_SET_NAMES 8 /* for each problem */

/* Adds a member's list to set, a JSON object. Times move from the member's clock to unix_ms. False if the list cannot be read. */
bool problem_set_add(json_t *set, const char *member, struct hearsay_bytes list, uint64_t unix_ms);
/* Returns a new array, critical problems first. Each has all fields of a problem, and "nodes" and "node_count". */
json_t *problem_set_list(json_t *set);
/* How many reports found no room. */
json_int_t problem_set_omitted(const json_t *set);
/* A name as a JSON string, also if it is not UTF-8. */
json_t *problem_set_name(const char *member);

#endif
