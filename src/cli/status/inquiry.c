/* SPDX-License-Identifier: MIT
 *
 * See inquiry.h.
 */
#include "cli/status/inquiry.h"

#include "cli/base/command.h"
#include "cli/clock.h"
#include "cli/status/problem_text.h"

#include <poll.h>
#include <unistd.h>

#define LOOK_EVERY_MS 50
#define WAIT_MS 30000 /* a round gives up on silent members within 3 s, and lasts longer only while pages arrive */

static json_t *ask_for_json(struct client *client, const char *command, const struct field *fields)
{
    struct hearsay_bytes object, content = {NULL, 0};
    if (!client_ask_fields(client, command, fields) || !client_next(client, &object, false)) {
        return NULL;
    }
    bool is_read = ANSWER_READ(object, INTO("Content", &content), INTO("Services", &content));
    json_t *json = is_read ? json_loadb((const char *)content.data, content.size, JSON_ALLOW_NUL, NULL) : NULL;
    if (json == NULL) {
        command_fail("the agent sent an invalid answer");
    }
    return json;
}

/* The analysis is costly in a large cluster, and the agent reads no answers meanwhile. A brief look skips it until the round is over. */
static json_t *look_at_round(struct client *client, bool is_fresh, bool is_brief)
{
    return ask_for_json(client, "problems",
                        FIELDS(field_bool("Fresh", is_fresh), field_bool("Notes", true), field_bool("Brief", is_brief)));
}

static json_t *ask_for_problems(struct client *client)
{
    uint64_t began_at = clock_now_us(), ms = 0;
    json_t *answer = look_at_round(client, true, true);

    while (json_is_true(json_object_get(answer, "asking")) && ms < WAIT_MS) {
        const json_t *silent = json_object_get(answer, "silent");
        if (ms > CLIENT_PATIENCE_MS + LOOK_EVERY_MS) {
            client_say_waiting(client, json_array_size(silent) == 1 ? PROBLEM_FIELD(json_array_get(silent, 0), "name") : "other members");
        }

        json_decref(answer);
        (void)poll(NULL, 0, LOOK_EVERY_MS);

        ms = (clock_now_us() - began_at) / 1000;
        bool needs_name = ms > CLIENT_PATIENCE_MS + LOOK_EVERY_MS && !client->has_waited && isatty(STDERR_FILENO);
        answer = look_at_round(client, false, !needs_name && ms < WAIT_MS);
    }
    return answer;
}

json_t *inquiry_own_problems(struct client *client)
{
    return ask_for_json(client, "document", FIELDS(field_str("Name", "problems")));
}

json_t *inquiry_service_names(struct client *client)
{
    return ask_for_json(client, "service-list", FIELDS(field_bool("Unhealthy", false)));
}

json_t *inquiry_status(struct client *client, enum inquiry_reach reach)
{
    json_t *all = reach == INQUIRY_CLUSTER ? ask_for_problems(client) : inquiry_own_problems(client);
    json_t *own = all == NULL ? NULL : ask_for_json(client, "document", FIELDS(field_str("Name", "status")));
    json_t *store = json_object_get(own, "store");
    json_t *services = json_is_object(store) ? ask_for_json(client, "service-list", FIELDS(field_bool("Unhealthy", true))) : NULL;

    bool is_merged = json_object_set(all, "members", json_object_get(own, "members")) == 0 &&
                     json_object_set_new(all, "unhealthy_services",
                                         json_is_object(store) ? json_incref(json_object_get(services, "services")) : json_array()) == 0 &&
                     json_object_set(all, "store", store) == 0;

    json_decref(own);
    json_decref(services);
    if (!is_merged) {
        json_decref(all);
        return NULL;
    }
    return all;
}
