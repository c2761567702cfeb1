/* SPDX-License-Identifier: MIT
 *
 * See problem_set.h. The set has one object for each severity, in which a key identifies a problem.
 */
#include "common/explain/problem_set.h"

#include "common/escape.h"

#include <stdio.h>
#include <string.h>

#define FIELD_BYTES_MAX 2048

static const char *const severities[] = {"critical", "warning"};

json_t *problem_set_name(const char *member)
{
    struct text quoted = {0};
    text_json_c(&quoted, member);
    json_t *name = json_loads(quoted.data, JSON_DECODE_ANY, NULL);
    text_deinit(&quoted);
    return name;
}

static void count_one(json_t *object, const char *key)
{
    json_object_set_new(object, key, json_integer(json_integer_value(json_object_get(object, key)) + 1));
}

static void add_report(json_t *set, const char *member, json_t *report, json_int_t their_ms, json_int_t our_ms)
{
    const char *id, *severity, *about, *text, *remedy;
    char key[FIELD_BYTES_MAX + 8];
    int blocks;
    json_int_t since_ms;
    if (json_unpack(report, "{s:s, s:s, s:b, s:s, s:I, s:s, s:s}", "id", &id, "severity", &severity, "blocks_readiness", &blocks, "about",
                    &about, "since_ms", &since_ms, "text", &text, "remedy", &remedy) != 0 ||
        since_ms < 0 || strlen(id) + strlen(about) + strlen(text) + strlen(remedy) > FIELD_BYTES_MAX) {
        count_one(set, "omitted");
        return;
    }
    severity = severities[strcmp(severity, "critical") != 0];
    since_ms = since_ms < their_ms ? our_ms - (their_ms - since_ms) : our_ms;
    snprintf(key, sizeof key, "%s %s", id, about[0] == '\0' ? text : about);
    if (json_object_get(set, severity) == NULL) {
        json_object_set_new(set, severity, json_object());
    }
    json_t *group = json_object_get(set, severity);
    if (json_object_get(group, key) == NULL && json_object_size(group) < PROBLEM_SET_MAX) {
        struct text named = {0}; /* earlier releases send the word NAME */
        text_remedy(&named, remedy, strcmp(about, "...") == 0 ? "" : about);
        json_object_set_new(group, key,
                            json_pack("{s:s, s:s, s:b, s:s, s:I, s:s, s:s, s:[]}", "id", id, "severity", severity, "blocks_readiness",
                                      blocks, "about", about, "since_ms", since_ms, "text", text, "remedy", named.data, "nodes"));
        text_deinit(&named);
    }
    json_t *problem = json_object_get(group, key), *nodes = json_object_get(problem, "nodes"),
           *since = json_object_get(problem, "since_ms");
    if (problem == NULL) {
        count_one(set, "omitted");
        return;
    }
    count_one(problem, "node_count");
    if (json_array_size(nodes) < PROBLEM_SET_NAMES) {
        json_array_append_new(nodes, problem_set_name(member));
    }
    if (since_ms < json_integer_value(since)) {
        json_integer_set(since, since_ms);
    }
}

bool problem_set_add(json_t *set, const char *member, struct hearsay_bytes list, uint64_t unix_ms)
{
    json_t *root = json_loadb((const char *)list.data, list.size, 0, NULL), *reports = json_object_get(root, "problems");
    bool is_read = json_is_array(reports);
    for (size_t i = 0; i < json_array_size(reports); i++) {
        add_report(set, member, json_array_get(reports, i), json_integer_value(json_object_get(root, "time_ms")), (json_int_t)unix_ms);
    }
    json_decref(root);
    return is_read;
}

json_t *problem_set_list(json_t *set)
{
    json_t *list = json_array();
    for (size_t i = 0; i < sizeof severities / sizeof severities[0]; i++) {
        json_t *group = json_object_get(set, severities[i]);
        for (void *at = json_object_iter(group); at != NULL; at = json_object_iter_next(group, at)) {
            json_array_append(list, json_object_iter_value(at));
        }
    }
    return list;
}

json_int_t problem_set_omitted(const json_t *set)
{
    return json_integer_value(json_object_get(set, "omitted"));
}
