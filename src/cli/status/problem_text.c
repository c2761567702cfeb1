/* SPDX-License-Identifier: MIT
 *
 * See problem_text.h.
 */
#include "cli/status/problem_text.h"

#include "core/base/bytes.h"
#include "cli/base/columns.h"
#include "cli/base/plain.h"
#include "cli/base/wrap.h"
#include "common/explain/line.h"

const char *problem_tame(const char *text, char out[PROBLEM_TEXT])
{
    plain_into(out, PROBLEM_TEXT, bytes_of_string(text));
    plain_tame(out);
    return out;
}

const char *problem_tame_string(const json_t *string, char out[PROBLEM_TEXT])
{
    plain_into(out, PROBLEM_TEXT, bytes_of(json_string_value(string), json_string_length(string)));
    plain_tame(out);
    return out;
}

const char *problem_names(const char *const *names, long long count, char out[PROBLEM_TEXT])
{
    struct line line = line_of(out, PROBLEM_TEXT);
    for (size_t i = 0; i < PROBLEM_NAMES_SHOWN && names[i] != NULL; i++) {
        line_say(&line, "%s%s", i == 0 ? "" : ", ", names[i]);
    }
    if (count > PROBLEM_NAMES_SHOWN) {
        line_say(&line, " and %lld more", count - PROBLEM_NAMES_SHOWN);
    }
    plain_tame(out);
    return out;
}

const char *problem_nodes(const json_t *problem, char out[PROBLEM_TEXT])
{
    const char *names[PROBLEM_NAMES_SHOWN];
    for (size_t i = 0; i < PROBLEM_NAMES_SHOWN; i++) {
        names[i] = json_string_value(json_array_get(json_object_get(problem, "nodes"), i));
    }
    return problem_names(names, json_integer_value(json_object_get(problem, "node_count")), out);
}

const char *problem_age(const json_t *answer, const json_t *object, const char *key, char out[16])
{
    json_int_t now = json_integer_value(json_object_get(answer, "time_ms")), then = json_integer_value(json_object_get(object, key));
    return columns_age(out, now > then ? (uint64_t)now - (uint64_t)then : 0);
}

const char *problem_silence(const json_t *answer, const json_t *member, char out[PROBLEM_TEXT])
{
    char age[16];
    struct line line = line_of(out, PROBLEM_TEXT);
    line_say(&line, "%s does not answer", PROBLEM_FIELD(member, "name"));
    if (json_integer_value(json_object_get(member, "last_answer_ms")) > 0) {
        line_say(&line, "; its last answer came %s ago.", problem_age(answer, member, "last_answer_ms", age));
    } else {
        line_say(&line, ".");
    }
    return out;
}

void problem_print_wrapped(const char *text, int column, int indent)
{
    wrap_print(stdout, text, (struct wrap){.width = wrap_width(WRAP_WIDEST), .column = column, .indent = indent});
}

enum rank { RANK_CRITICAL, RANK_WARNING, RANK_NOTE, RANKS };

/* A silent member has no severity. */
static enum rank rank_of(const json_t *statement)
{
    const char *severity = PROBLEM_FIELD(statement, "severity");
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
