/* SPDX-License-Identifier: MIT
 *
 * The problems that hearsay agents report about themselves, as findings. See diagnosis.h.
 */
#include "cli/doctor/diagnosis.h"
#include "cli/problem_text.h"
#include "common/explain/problem_set.h"

/* Doctor has tried a member that the views still name, and has said more about it. */
static bool is_found_already(const struct census *c, const char *id, const json_t *problem)
{
    struct hearsay_bytes about = bytes_of_string(json_string_value(json_object_get(problem, "about")));
    return strcmp(id, "member-failed") == 0 && table_find(&c->by_name, about) != TABLE_NONE;
}

/* Some problems do not decide the exit code: what strangers cause, such as an earlier doctor with a wrong key; what may be over already;
 * and what can be intended, such as a set of one, or some members that do not probe. */
static enum severity severity_of(const struct census *c, const char *id, const json_t *problem)
{
    static const char *const notes[] = {"wrong-key", "wrong-label", "cpu-starved", "member-unstable", "alone"};
    bool is_note = strcmp(id, "setting-unsafe") == 0 && json_integer_value(json_object_get(problem, "node_count")) < c->view_count;
    for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++) {
        is_note |= strcmp(id, notes[i]) == 0;
    }
    return is_note ? FINDING_NOTE : strcmp(PROBLEM_FIELD(problem, "severity"), "critical") == 0 ? FINDING_PROBLEM : FINDING_WARNING;
}

static const char *tame_in_place(json_t *problem, const char *key)
{
    json_t *value = json_object_get(problem, key);
    json_string_set(value, PROBLEM_FIELD(problem, key));
    return json_string_value(value);
}

json_t *diagnosis_of_reports(const struct census *c, struct findings *f)
{
    char nodes[PROBLEM_TEXT];
    json_t *set = json_object();
    for (uint32_t i = 0; i < c->look_count; i++) {
        if (c->observations[i].report != NULL) {
            (void)problem_set_add(set, census_name(c, i), bytes_of_string(c->observations[i].report), 0);
        }
    }
    json_t *problems = problem_set_list(set);
    json_decref(set);
    for (size_t i = 0; i < json_array_size(problems); i++) {
        json_t *p = json_array_get(problems, i);
        const char *id = tame_in_place(p, "id");
        if (!is_found_already(c, id, p)) {
            finding_show(findings_add(f, severity_of(c, id, p), id, tame_in_place(p, "remedy"), "%s", PROBLEM_FIELD(p, "text")),
                         "%s, reported by %s", id, problem_nodes(p, nodes));
        }
    }
    return problems;
}
