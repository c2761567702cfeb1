/* SPDX-License-Identifier: MIT
 *
 * The problems of a cluster (src/common/explain/problem_set.h) in the words that `status`, `top` and `doctor` print.
 */
#ifndef HEARSAY_CLI_PROBLEM_TEXT_H
#define HEARSAY_CLI_PROBLEM_TEXT_H

#include <jansson.h>

#define PROBLEM_TEXT 1024

/* A string of a JSON object, safe for a terminal; "" if it is missing. Returns out. */
const char *problem_field(const json_t *object, const char *key, char out[PROBLEM_TEXT]);
#define PROBLEM_FIELD(object, key) problem_field(object, key, (char[PROBLEM_TEXT]){0})
/* The members that report it: "a, b, c and 5 more". */
const char *problem_nodes(const json_t *problem, char out[PROBLEM_TEXT]);
/* How long before the answer's time_ms the moment under this key was. */
const char *problem_age(const json_t *answer, const json_t *object, const char *key, char out[16]);
/* A sentence about a member that has not sent its list. */
const char *problem_silence(const json_t *answer, const json_t *member, char out[PROBLEM_TEXT]);

#endif
