/* SPDX-License-Identifier: MIT
 *
 * See summary.h.
 */
#include "cli/status/summary.h"

#include "cli/status/inquiry.h"
#include "cli/status/problem_text.h"
#include "common/explain/headline.h"

static void note_unserved(struct client *client, struct text *facts)
{
    json_t *answer = inquiry_service_names(client);
    const json_t *names = json_object_get(answer, "services");
    for (size_t i = 0; i < json_array_size(names); i++) {
        const json_t *service = json_array_get(names, i);
        if (json_integer_value(json_object_get(service, "healthy")) == 0) {
            headline_note(facts, HEADLINE_UNSERVED, PROBLEM_FIELD(service, "name"));
        }
    }
    json_decref(answer);
}

char *summary_of(struct client *client, const json_t *status)
{
    struct text facts = {};
    const json_t *instances = json_object_get(status, "unhealthy_services");
    size_t suspects = (size_t)json_integer_value(json_object_get(json_object_get(status, "members"), "suspect"));

    if (json_is_true(json_object_get(status, "ready")) && json_array_size(instances) > 0) {
        note_unserved(client, &facts);
    }
    for (size_t i = 0; i < json_array_size(instances); i++) {
        const json_t *instance = json_array_get(instances, i);
        if (strcmp(PROBLEM_FIELD(instance, "state"), "maintenance") == 0) {
            headline_note(&facts, HEADLINE_RESTING, PROBLEM_FIELD(instance, "node"));
        } else {
            headline_note(&facts, HEADLINE_FAILING, PROBLEM_FIELD(instance, "name"));
        }
    }

    char *sentence = headline_of(status, &facts, suspects);
    text_deinit(&facts);
    return sentence;
}
