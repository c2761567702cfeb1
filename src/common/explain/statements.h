/* SPDX-License-Identifier: MIT
 *
 * What an answer of GET /v1/problems?all states, and how much of it counts as a problem.
 */
#ifndef HEARSAY_EXPLAIN_STATEMENTS_H
#define HEARSAY_EXPLAIN_STATEMENTS_H

#include <jansson.h>

#define PROBLEM_TEXT 1024
#define PROBLEM_NAMES_SHOWN 3

/* "a, b, c and 5 more", safe for a terminal. A NULL ends the names early. */
const char *problem_names(const char *const *names, long long count, char out[PROBLEM_TEXT]);

enum problem_choice { PROBLEMS_UNEXPLAINED, PROBLEMS_ALL };
/* A new list of the answer's incidents, problems and silent members, the worst first. Incidents have a "cause", and problems an "id". */
json_t *problem_statements(const json_t *answer, enum problem_choice choice);
/* How many of the unexplained statements are worse than a note. */
size_t problem_count(const json_t *answer);

#endif
