/* SPDX-License-Identifier: MIT
 *
 * See headline.h.
 */
#include "common/explain/headline.h"

#include "common/escape.h"
#include "common/explain/statements.h"

static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/* Begins the next part of the line. */
static struct text *next_part(struct text *line)
{
    text_puts(line, line->size == 0 ? "" : "; ");
    return line;
}

/* The first keys of an object, and how many more it has. */
static const char *list_keys(json_t *set, char out[PROBLEM_TEXT])
{
    const char *names[PROBLEM_NAMES_SHOWN] = {NULL};
    void *at = json_object_iter(set);
    for (size_t i = 0; i < PROBLEM_NAMES_SHOWN && at != NULL; i++, at = json_object_iter_next(set, at)) {
        names[i] = json_object_iter_key(at);
    }
    return problem_names(names, (long long)json_object_size(set), out);
}

void headline_note(struct text *facts, enum headline_fact fact, const char *name)
{
    text_put(facts, &(char){(char)fact}, 1);
    text_put(facts, name, strlen(name) + 1);
}

/* Returns how often the fact was noted, and lists its different names. */
static size_t count_fact(const struct text *facts, enum headline_fact fact, char list[PROBLEM_TEXT])
{
    json_t *names = must(json_object());
    size_t count = 0;
    for (size_t at = 0; at < facts->size; at += strlen(facts->data + at + 1) + 2) {
        if (facts->data[at] == (char)fact) {
            json_object_set_new_nocheck(names, facts->data + at + 1, json_null());
            count++;
        }
    }

    list_keys(names, list);
    json_decref(names);
    return count;
}

static void say_instances(struct text *line, const struct text *facts)
{
    char list[PROBLEM_TEXT];
    size_t failing = count_fact(facts, HEADLINE_FAILING, list);
    if (failing > 0) {
        text_printf(next_part(line), "%zu unhealthy instance%s of %s", failing, plural(failing), list);
    }

    size_t resting = count_fact(facts, HEADLINE_RESTING, list);
    if (resting > 0) {
        text_printf(next_part(line), "%zu instance%s in maintenance on %s", resting, plural(resting), list);
    }
}

/* One part for each cause, however many incidents have it. A note on services names these instead of the members that report it. */
static void say_notes(struct text *line, const json_t *incidents, bool are_over)
{
    json_t *by_heading = must(json_object());
    for (size_t i = 0; i < json_array_size(incidents); i++) {
        const json_t *incident = json_array_get(incidents, i), *services = json_object_get(incident, "services");
        const json_t *names = services != nullptr ? services : json_object_get(incident, "members");
        if (json_is_true(json_object_get(incident, "is_over")) != are_over) {
            continue;
        }

        const char *joint = json_array_size(names) == 0 ? "" : services != nullptr ? " for " : " on ";
        char heading[PROBLEM_TEXT];
        snprintf(heading, sizeof heading, "%s%s", text_of(json_object_get(incident, "cause")), joint);
        if (json_object_get(by_heading, heading) == NULL) {
            json_object_set_new_nocheck(by_heading, heading, must(json_object()));
        }
        for (size_t n = 0; n < json_array_size(names); n++) {
            json_object_set_new_nocheck(json_object_get(by_heading, heading), text_of(json_array_get(names, n)), json_null());
        }
    }

    for (void *at = json_object_iter(by_heading); at != NULL; at = json_object_iter_next(by_heading, at)) {
        const char *names = list_keys(json_object_iter_value(at), (char[PROBLEM_TEXT]){0});
        text_printf(next_part(line), "%s%s%s", json_object_iter_key(at), names, are_over ? " (over)" : "");
    }
    json_decref(by_heading);
}

/* Unless service-down names an unserved service, all its instances are in maintenance, or have failed only just now. */
char *headline_of(const json_t *problems, const struct text *facts, size_t suspects)
{
    struct text line = {}, sentence = {};
    char list[PROBLEM_TEXT];

    if (!json_is_true(json_object_get(problems, "ready"))) {
        text_puts(&line, "this agent is not ready");
    } else if (count_fact(facts, HEADLINE_UNSERVED, list) > 0) {
        text_printf(&line, "no healthy instance of %s", list);
    }
    say_notes(&line, json_object_get(problems, "incidents"), false);
    say_instances(&line, facts);
    if (suspects > 0) {
        text_printf(next_part(&line), "%zu suspect member%s", suspects, plural(suspects));
    }
    say_notes(&line, json_object_get(problems, "incidents"), true);

    if (line.size > 0) {
        text_printf(&sentence, "Worth a look: %s.", line.data);
        text_tame(sentence.data, "");
    }
    text_deinit(&line);
    return sentence.data;
}
