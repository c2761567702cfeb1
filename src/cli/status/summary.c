/* SPDX-License-Identifier: MIT
 *
 * See summary.h.
 */
#include "cli/status/summary.h"

#include "agent/base/text.h"
#include "cli/status/inquiry.h"
#include "cli/status/problem_text.h"

#include <string.h>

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

/* Unless service-down names these, all their instances are in maintenance, or have failed only just now. */
static void say_unserved(struct text *line, const json_t *names)
{
    json_t *unserved = must(json_object());
    for (size_t i = 0; i < json_array_size(names); i++) {
        const json_t *service = json_array_get(names, i);
        if (json_integer_value(json_object_get(service, "healthy")) == 0) {
            json_object_set_new_nocheck(unserved, PROBLEM_FIELD(service, "name"), json_null());
        }
    }

    if (json_object_size(unserved) > 0) {
        text_printf(next_part(line), "no healthy instance of %s", list_keys(unserved, (char[PROBLEM_TEXT]){0}));
    }
    json_decref(unserved);
}

static void say_instances(struct text *line, const json_t *instances)
{
    json_t *hosts = must(json_object()), *services = must(json_object());
    size_t resting = 0, failing = 0;
    for (size_t i = 0; i < json_array_size(instances); i++) {
        const json_t *instance = json_array_get(instances, i);
        if (strcmp(PROBLEM_FIELD(instance, "state"), "maintenance") == 0) {
            json_object_set_new_nocheck(hosts, PROBLEM_FIELD(instance, "node"), json_null());
            resting++;
        } else {
            json_object_set_new_nocheck(services, PROBLEM_FIELD(instance, "name"), json_null());
            failing++;
        }
    }

    char list[PROBLEM_TEXT];
    if (failing > 0) {
        text_printf(next_part(line), "%zu unhealthy instance%s of %s", failing, plural(failing), list_keys(services, list));
    }
    if (resting > 0) {
        text_printf(next_part(line), "%zu instance%s in maintenance on %s", resting, plural(resting), list_keys(hosts, list));
    }
    json_decref(hosts);
    json_decref(services);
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
        char *heading = text_format("%s%s", PROBLEM_FIELD(incident, "cause"), joint);
        if (json_object_get(by_heading, heading) == NULL) {
            json_object_set_new_nocheck(by_heading, heading, must(json_object()));
        }
        for (size_t n = 0; n < json_array_size(names); n++) {
            const char *name = problem_tame_string(json_array_get(names, n), (char[PROBLEM_TEXT]){0});
            json_object_set_new_nocheck(json_object_get(by_heading, heading), name, json_null());
        }
        free(heading);
    }

    for (void *at = json_object_iter(by_heading); at != NULL; at = json_object_iter_next(by_heading, at)) {
        const char *names = list_keys(json_object_iter_value(at), (char[PROBLEM_TEXT]){0});
        text_printf(next_part(line), "%s%s%s", json_object_iter_key(at), names, are_over ? " (over)" : "");
    }
    json_decref(by_heading);
}

char *summary_of(struct client *client, const json_t *status)
{
    struct text line = {0};
    size_t suspects = (size_t)json_integer_value(json_object_get(json_object_get(status, "members"), "suspect"));

    if (!json_is_true(json_object_get(status, "ready"))) {
        text_puts(&line, "this agent is not ready");
    } else if (json_array_size(json_object_get(status, "unhealthy_services")) > 0) {
        json_t *names = inquiry_service_names(client);
        say_unserved(&line, json_object_get(names, "services"));
        json_decref(names);
    }
    say_notes(&line, json_object_get(status, "incidents"), false);
    say_instances(&line, json_object_get(status, "unhealthy_services"));
    if (suspects > 0) {
        text_printf(next_part(&line), "%zu suspect member%s", suspects, plural(suspects));
    }
    say_notes(&line, json_object_get(status, "incidents"), true);

    char *sentence = line.size == 0 ? nullptr : text_format("Worth a look: %s.", line.data);
    text_deinit(&line);
    return sentence;
}
