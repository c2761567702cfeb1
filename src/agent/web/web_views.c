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

void web_answer_health(struct call *call)
{
    struct hearsay_stats stats;
    hearsay_get_stats(call->agent->node, &stats);
    json_line(&call->body, FIELDS(field_str("status", "alive"), field_uint("health_score", stats.health_score)));
    call_give(call);
}

void web_answer_metrics(struct call *call)
{
    health_check(call->agent);
    view_metrics(call->agent, call->agent->config->http_metrics, call->request->accept, &call->body);
    call->answer->type = "text/plain; version=0.0.4; charset=utf-8";
    call_give(call);
}

void web_answer_members(struct call *call)
{
    if (call_argument(call, "health") != NULL) {
        vitals_want(call->agent);
    }
    view_json(call->agent, view_members, &call->body);
    call_give(call);
}

void web_answer_status(struct call *call)
{
    view_json(call->agent, view_status, &call->body);
    call_give(call);
}

void web_answer_store(struct call *call)
{
    view_json(call->agent, view_store, &call->body);
    call_give(call);
}

void web_answer_why(struct call *call)
{
    const char *name = call->name;
    struct hearsay_member member;
    if (!hearsay_find_member(call->agent->node, name, &member)) {
        call_fail(call, 404, "no member has this name");
        return;
    }
    bool is_asking = false;
    call_switch(call, "ask", &is_asking, "ask is true or false");
    if (call_has_fault(call)) {
        return;
    }
    const char *diagnosis = is_asking ? verdicts_want(call->agent, name) : NULL;
    if (!is_asking || diagnosis != NULL || call->request->is_last_try) {
        put_why(call->agent, name, diagnosis, &call->body);
        call_give(call);
    } else if (web_talk(call, ABOUT_AGENT, bytes_of(NULL, 0)) != NULL) {
        call->answer->wait_ms = 2 * VERDICT_WAIT_MS;
    }
}

void web_answer_ready(struct call *call)
{
    struct text why = {0};
    bool is_ready = health_is_ready(call->agent, &why);
    json_put(&call->body, FIELDS(field_bool("ready", is_ready), field_text("why", text_bytes(&why))));
    text_puts(&call->body, "\n");
    text_deinit(&why);
    call_give(call);
    call->answer->status = is_ready ? 200 : 503;
}

void web_answer_problems(struct call *call)
{
    bool is_all = false;
    call_switch(call, "all", &is_all, "the only parameter is `all`; it adds the problems of the other members");
    if (!call_has_fault(call)) {
        (is_all ? survey_json : health_json)(call->agent, &call->body);
        call_give(call);
    }
}
