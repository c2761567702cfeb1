/* SPDX-License-Identifier: MIT
 *
 * The routes that only look: health, readiness, problems, metrics, and the views of src/agent/views as JSON.
 */
#include "agent/peers/survey.h"
#include "agent/peers/verdicts.h"
#include "agent/peers/vitals.h"
#include "agent/views/health.h"
#include "agent/views/view.h"
#include "agent/web/web.h"

static void put_why(const struct agent *agent, const char *name, const char *diagnosis, struct text *out)
{
    struct text records = {0}, encoded = {0};
    uint32_t count = view_records(agent, FACE_HTTP, bytes_of_string(name), SIZE_MAX, &records);
    fields_put(&encoded, FIELDS(field_str("name", name), field_str("observer", agent->name), field_str_if_any("diagnosis", diagnosis),
                                field_array("records", count, text_bytes(&records))));
    json_from_msgpack(out, text_bytes(&encoded));
    text_deinit(&encoded);
    text_deinit(&records);
}

/* Reads the only parameter of a route: ?NAME, or ?NAME=true. */
static bool read_switch(const struct http_request *request, const char *name, bool *is_on)
{
    const char *given = request->arguments[0];
    size_t size = strlen(name);
    *is_on = false;
    return given == NULL || (request->arguments[1] == NULL && strncmp(given, name, size) == 0 &&
                             (given[size] == '\0' || given[size] == '=') && web_switch(given + size + (given[size] == '='), is_on));
}

void web_answer_health(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct hearsay_stats stats;
    struct text body = {0};
    (void)request;
    hearsay_get_stats(web->agent->node, &stats);
    json_line(&body, FIELDS(field_str("status", "alive"), field_uint("health_score", stats.health_score)));
    web_give(answer, 200, &body);
}

void web_answer_metrics(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    health_check(web->agent);
    view_metrics(web->agent, web->agent->config->http_metrics, request->accept, &body);
    answer->type = "text/plain; version=0.0.4; charset=utf-8";
    web_give(answer, 200, &body);
}

void web_answer_members(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    if (web_parameter(request, "health") != NULL) {
        vitals_want(web->agent);
    }
    view_json(web->agent, view_members, &body);
    web_give(answer, 200, &body);
}

void web_answer_status(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    (void)request;
    view_json(web->agent, view_status, &body);
    web_give(answer, 200, &body);
}

void web_answer_store(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    (void)request;
    view_json(web->agent, view_store, &body);
    web_give(answer, 200, &body);
}

void web_answer_why(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    const char *name = request->path + strlen("/v1/why/");
    struct hearsay_member member;
    if (!hearsay_find_member(web->agent->node, name, &member)) {
        web_complain(answer, 404, "no member has this name");
        return;
    }
    const char *ask = web_parameter(request, "ask");
    bool is_asking = false;
    if (ask != NULL && !web_switch(ask, &is_asking)) {
        web_complain(answer, 400, "ask is true or false");
        return;
    }
    const char *diagnosis = is_asking ? verdicts_want(web->agent, name) : NULL;
    if (!is_asking || diagnosis != NULL || request->is_last_try) {
        put_why(web->agent, name, diagnosis, &body);
        web_give(answer, 200, &body);
    } else if (*request->memory != NULL || web_talk(web, request, TALK_WAIT, answer) != NULL) {
        answer->wait_ms = 2 * VERDICT_WAIT_MS;
    }
}

void web_answer_ready(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0}, why = {0};
    bool is_ready = health_is_ready(web->agent, &why);
    (void)request;
    json_put(&body, FIELDS(field_bool("ready", is_ready), field_text("why", text_bytes(&why))));
    text_puts(&body, "\n");
    text_deinit(&why);
    web_give(answer, is_ready ? 200 : 503, &body);
}

void web_answer_problems(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    bool is_all;
    if (!read_switch(request, "all", &is_all)) {
        web_complain(answer, 400, "the only parameter is `all`; it adds the problems of the other members");
        return;
    }
    (is_all ? survey_json : health_json)(web->agent, &body);
    web_give(answer, 200, &body);
}
