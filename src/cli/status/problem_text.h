/* SPDX-License-Identifier: MIT
 *
 * The problems of a cluster (src/common/explain/problem_set.h) in the words that `status`, `top` and `doctor` print.
 */
#ifndef HEARSAY_CLI_PROBLEM_TEXT_H
#define HEARSAY_CLI_PROBLEM_TEXT_H

#include "cli/base/plain.h"
#include "common/explain/statements.h"

/* A copy that is safe for a terminal; "" for NULL. */
#define PROBLEM_TAME(text) plain_tame_into((char[PROBLEM_TEXT]){0}, PROBLEM_TEXT, bytes_of_string(text))
/* The same for a JSON string, which may contain a NUL. */
const char *problem_tame_string(const json_t *string, char out[PROBLEM_TEXT]);
#define PROBLEM_FIELD(object, key) problem_tame_string(json_object_get(object, key), (char[PROBLEM_TEXT]){0})
/* The members that report a problem. */
const char *problem_nodes(const json_t *problem, char out[PROBLEM_TEXT]);
/* How long before the answer's time_ms the moment under this key was. */
const char *problem_age(const json_t *answer, const json_t *object, const char *key, char out[16]);
/* A sentence about a member that has not sent its list. */
const char *problem_silence(const json_t *answer, const json_t *member, char out[PROBLEM_TEXT]);
/* Prints a text within the terminal, or 100 columns. The cursor is at `column`, and further lines are indented. A `command` stays whole. */
void problem_print_wrapped(const char *text, int column, int indent);

#endif
