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

const char *problem_tame_string(const json_t *string, char out[PROBLEM_TEXT])
{
    return plain_tame_into(out, PROBLEM_TEXT, bytes_of(json_string_value(string), json_string_length(string)));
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
