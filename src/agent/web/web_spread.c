/* SPDX-License-Identifier: MIT
 *
 * /v1/spread lists the user events that this node remembers; /v1/spread/NAME asks the cluster how one of them spread, and waits for what it
 * says.
 */
#include "agent/rpc/spreads.h"
#include "agent/web/web.h"
#include "core/base/bytes.h"

#define LISTED_MOST 100u

/* The newest first. */
static void answer_list(struct web *web, struct http_answer *answer)
{
    const struct agent *agent = web->agent;
    struct hearsay_hearing h, last[LISTED_MOST];
    size_t count = 0;
    uint64_t unix_ms = agent_unix_ms(agent);
    for (uint64_t position = 0; hearsay_next_hearing(agent->node, &position, &h);) {
        last[count++ % LISTED_MOST] = h;
    }
    struct text body = {0};
    text_puts(&body, "[");
    for (size_t i = 0; i < count && i < LISTED_MOST; i++) {
        const struct hearsay_hearing *one = &last[(count - 1 - i) % LISTED_MOST];
        text_puts(&body, i == 0 ? "\n" : ",\n");
        json_put(&body, FIELDS(field_text("name", one->name), field_uint("ltime", one->ltime),
                               field_uint("heard_ms", unix_ms - agent_ago_ms(agent, one->at_us)), field_str("how", spreads_how(one->how)),
                               field_str_or_nil("from", hearsay_name_at(agent->node, &one->from))));
    }
    text_puts(&body, "\n]\n");
    web_give(answer, 200, &body);
}

static void answer_one(const struct spreading *s, struct http_answer *answer)
{
    struct text encoded = {0}, body = {0};
    spreads_view(s, FACE_HTTP, &encoded);
    json_from_msgpack(&body, text_bytes(&encoded));
    text_deinit(&encoded);
    web_give(answer, 200, &body);
}

static bool read_ltime(const struct http_request *request, uint64_t *ltime)
{
    *ltime = 0;
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL; i++) {
        bool is_it = strncmp(request->arguments[i], "ltime=", 6) == 0;
        const char *digits = request->arguments[i] + (is_it ? 6 : 0);
        size_t length = strspn(digits, "0123456789");
        if (!is_it || length == 0 || length > 19 || digits[length] != '\0') {
            return false;
        }
        *ltime = strtoull(digits, NULL, 10);
    }
    return true;
}

void web_spread(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    const char *name = request->path + strlen("/v1/spread"), *error = NULL;
    int status;
    uint64_t ltime;
    if (*name == '\0' || strcmp(name, "/") == 0) {
        answer_list(web, answer);
        return;
    }
    if (!read_ltime(request, &ltime)) {
        web_complain(answer, 400, "the only parameter is ltime=NUMBER; it selects one of several events with this name");
        return;
    }
    const struct spreading *s = spreads_want(web->agent, bytes_of_string(name + 1), ltime, &error, &status);
    if (s == NULL) {
        web_complain(answer, status, error);
    } else if (!s->cached.is_asking) {
        answer_one(s, answer);
    } else if (request->is_last_try) {
        web_complain(answer, 504, "the cluster did not answer in time");
    } else if (*request->memory != NULL || web_talk(web, request, TALK_WAIT, answer) != NULL) {
        answer->wait_ms = SPREADS_WAIT_MS + 1000;
    }
}
