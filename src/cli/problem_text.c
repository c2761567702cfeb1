/* SPDX-License-Identifier: MIT
 *
 * See problem_text.h.
 */
#include "cli/problem_text.h"

#include "core/base/bytes.h"
#include "cli/columns.h"
#include "cli/plain.h"
#include "common/explain/line.h"

#define NAMES_SHOWN 3

const char *problem_tame(const char *text, char out[PROBLEM_TEXT])
{
    plain_into(out, PROBLEM_TEXT, bytes_of_string(text));
    plain_tame(out);
    return out;
}

const char *problem_names(const char *const *names, long long count, char out[PROBLEM_TEXT])
{
    struct line line = line_of(out, PROBLEM_TEXT);
    for (size_t i = 0; i < NAMES_SHOWN && names[i] != NULL; i++) {
        line_say(&line, "%s%s", i == 0 ? "" : ", ", names[i]);
    }
    if (count > NAMES_SHOWN) {
        line_say(&line, " and %lld more", count - NAMES_SHOWN);
    }
    plain_tame(out);
    return out;
}

const char *problem_nodes(const json_t *problem, char out[PROBLEM_TEXT])
{
    const char *names[NAMES_SHOWN];
    for (size_t i = 0; i < NAMES_SHOWN; i++) {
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
        line_say(&line, ", or its release keeps no list of problems.");
    }
    return out;
}
