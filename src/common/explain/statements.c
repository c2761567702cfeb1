/* SPDX-License-Identifier: MIT
 *
 * See statements.h.
 */
#include "common/explain/statements.h"

#include "common/escape.h"
#include "common/explain/line.h"

const char *problem_names(const char *const *names, long long count, char out[PROBLEM_TEXT])
{
    struct line line = line_of(out, PROBLEM_TEXT);
    for (size_t i = 0; i < PROBLEM_NAMES_SHOWN && names[i] != NULL; i++) {
        line_say(&line, "%s%s", i == 0 ? "" : ", ", names[i]);
    }
    if (count > PROBLEM_NAMES_SHOWN) {
        line_say(&line, " and %lld more", count - PROBLEM_NAMES_SHOWN);
    }
    text_tame(out, "");
    return out;
}

enum rank { RANK_CRITICAL, RANK_WARNING, RANK_NOTE, RANKS };

/* A silent member has no severity. */
static enum rank rank_of(const json_t *statement)
{
    const char *severity = json_string_value(json_object_get(statement, "severity"));
    if (severity == nullptr) {
        return RANK_WARNING;
    }
    if (strcmp(severity, "critical") == 0) {
        return RANK_CRITICAL;
    }
    return strcmp(severity, "note") == 0 ? RANK_NOTE : RANK_WARNING;
}

static void append_rank(json_t *statements, const json_t *list, enum rank rank, enum problem_choice choice)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *one = json_array_get(list, i);
        if (rank_of(one) == rank && (choice == PROBLEMS_ALL || json_object_get(one, "incident") == NULL)) {
            json_array_append(statements, one);
        }
    }
}

json_t *problem_statements(const json_t *answer, enum problem_choice choice)
{
    json_t *statements = must(json_array());
    for (enum rank rank = RANK_CRITICAL; rank < RANKS; rank++) {
        append_rank(statements, json_object_get(answer, "incidents"), rank, choice);
        append_rank(statements, json_object_get(answer, "problems"), rank, choice);
        append_rank(statements, json_object_get(answer, "silent"), rank, choice);
    }
    return statements;
}

size_t problem_count(const json_t *answer)
{
    json_t *statements = problem_statements(answer, PROBLEMS_UNEXPLAINED);
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(statements); i++) {
        count += rank_of(json_array_get(statements, i)) != RANK_NOTE;
    }
    json_decref(statements);
    return count;
}
