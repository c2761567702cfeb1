/* SPDX-License-Identifier: MIT
 *
 * The routes that only look: health, readiness, problems, metrics, the timeline, and the views of src/agent/views as JSON.
 */
#include "agent/peers/documents.h"
#include "agent/peers/survey.h"
#include "agent/peers/vitals.h"
#include "agent/views/view.h"
#include "agent/web/web.h"

#define METRICS_BYTES 30000 /* about */

void web_answer_health(struct call *call)
{
    json_line(&call->body, FIELDS(field_str("status", "alive"), field_uint("health_score", agent_stats(call->agent).health_score)));
    call_give(call);
}

void web_answer_metrics(struct call *call)
{
    if (call_lacks_room(call, METRICS_BYTES)) {
        return;
    }
    health_check(call->agent);
    view_metrics(call->agent, call->agent->config->http_metrics, call->request->accept, &call->body);
    call->answer->type = "text/plain; version=0.0.4; charset=utf-8";
    call_give(call);
}

/* The document that the path names, as other members get it. */
void web_answer_document(struct call *call)
{
    struct web_list list = {.put = NULL};
    (void)documents_begin(call->agent, bytes_of_string(call->request->path + strlen("/v1/")), &list.rows, &call->body);
    web_list_give(call, &list);
}

void web_answer_members(struct call *call)
{
    if (call_argument(call, "health") != NULL) {
        vitals_want(call->agent);
    }
    web_answer_document(call);
}

#define WHY_FRESH_MS 1000
#define WHY_WAIT_MS 3000

void web_answer_why(struct call *call)
{
    const char *name = call->name;
    struct hearsay_member member;
    if (!hearsay_find_member(call->agent->node, name, &member)) {
        const char *gap = ops_gap(call->agent, NEED_MEMBERS);
        (void)call_refuses(call, gap != NULL ? OP_ERROR(OP_NOT_KNOWN_YET, gap) : OP_ERROR(OP_NOT_FOUND, "no member has this name"));
        return;
    }
    bool is_asking = false;
    call_switch(call, "ask", &is_asking, "ask is true or false");
    if (call_has_fault(call)) {
        return;
    }
    if (is_asking) {
        survey_want(call->agent, WHY_FRESH_MS);
    }
    if (!is_asking || !survey_is_asking(call->agent) || call->request->is_last_try) {
        struct web_list list = {.rows.is_json = true};
        struct survey_verdict verdict = is_asking ? health_judge(call->agent, name, SURVEY_ALL) : (struct survey_verdict){0};
        listing_open(&list.rows, NULL, &call->body,
                     FIELDS(field_str("name", name), field_str("observer", call->agent->name),
                            field_str_if_any("diagnosis", verdict.diagnosis.data),
                            FIELD_IF(is_asking, field_list("incidents", &verdict.incidents)), LISTING_ROWS(&list.rows, "records")));
        survey_verdict_deinit(&verdict);
        view_records(call->agent, bytes_of_string(name), SIZE_MAX, &list.rows);
        web_list_give(call, &list);
    } else if (web_talk(call, ABOUT_AGENT, bytes_of(NULL, 0)) != NULL) {
        call->answer->wait_ms = WHY_WAIT_MS;
    }
}

void web_answer_ready(struct call *call)
{
    struct text why = {0};
    bool is_ready = health_is_ready(call->agent, &why);
    json_line(&call->body, FIELDS(field_bool("ready", is_ready), field_text("why", text_bytes(&why))));
    text_deinit(&why);
    call_give(call);
    call->answer->status = is_ready ? 200 : 503;
}

void web_answer_problems(struct call *call)
{
    bool is_all = false;
    call_switch(call, "all", &is_all, "the only parameter is `all`; it adds the problems of the other members");
    struct web_list list = {.put = NULL};
    if (call_has_fault(call)) {
        return;
    }
    if (is_all) {
        health_overview(call->agent, &list.rows, &call->body);
    } else {
        (void)health_json(call->agent, &call->body);
    }
    web_list_give(call, &list);
}

/* Ends the object with the lines after the cursor. */
static void give_events(struct call *call, const struct backlog *lines, uint64_t cursor)
{
    struct text *body = &call->body;
    uint64_t lost, all_lost = 0;
    if (cursor == 0 && call_lacks_room(call, lines->bytes)) {
        return;
    }
    json_key(body, "events", "[");
    for (const char *line; (line = backlog_next(lines, &cursor, &lost)) != NULL;) {
        json_next(body, "\n");
        text_puts(body, line);
        all_lost += lost;
    }
    text_puts(body, "]");
    json_add(body, FIELDS(field_uint("lost", all_lost)));
    text_puts(body, "}\n");
    call_give(call);
}

/* It answers at once, so a page that polls it holds no connection. since is START-NUMBER.
 * With the start of another process, the reader gets everything. */
void web_timeline(struct call *call)
{
    const struct timeline *t = &call->web->timeline;
    const char *since = call_argument(call, "since");
    char *end;
    bool is_ours = strtoull(since == NULL ? "" : since, &end, 10) == t->started_ms && *end == '-';
    char last[48];
    snprintf(last, sizeof last, "%llu-%llu", (unsigned long long)t->started_ms, (unsigned long long)t->lines.newest);
    json_open(&call->body, FIELDS(field_uint("started_ms", t->started_ms), field_str("last", last)));
    give_events(call, &t->lines, is_ours ? strtoull(end + 1, NULL, 10) : 0);
}

void web_timeline_earlier(struct call *call)
{
    const struct timeline_earlier *earlier = &call->web->timeline.earlier;
    timeline_want_earlier(&call->web->timeline);
    json_open(&call->body, FIELDS(field_bool("asking", earlier->is_asking), field_bool("complete", earlier->is_complete),
                            field_str("observer", earlier->observer)));
    give_events(call, &earlier->lines, 0);
}

#define LISTED_MOST 100u

/* The newest first. */
void web_spread_list(struct call *call)
{
    const struct agent *agent = call->agent;
    struct hearsay_hearing h, last[LISTED_MOST];
    size_t count = 0;
    uint64_t unix_ms = agent_unix_ms(agent);
    for (uint64_t position = 0; hearsay_next_hearing(agent->node, &position, &h);) {
        last[count++ % LISTED_MOST] = h;
    }
    text_puts(&call->body, "[");
    for (size_t i = 0; i < count && i < LISTED_MOST; i++) {
        const struct hearsay_hearing *one = &last[(count - 1 - i) % LISTED_MOST];
        text_puts(&call->body, i == 0 ? "\n" : ",\n");
        json_put(&call->body, FIELDS(field_text("name", one->name), field_uint("ltime", one->ltime),
                               field_uint("heard_ms", unix_ms - agent_ago_ms(agent, one->at_us)), field_str("how", spreads_how(one->how)),
                               field_str_or_nil("from", hearsay_name_at(agent->node, &one->from)),
                               field_str("digest", spreads_digest(one->payload, (char[SPREADS_DIGEST_SIZE]){0}))));
    }
    text_puts(&call->body, "\n]\n");
    call_give(call);
}

static void reply_spread(struct call *call, struct op_result result)
{
    struct web_list list = {.rows.is_json = true};
    if (!call_refuses(call, result)) {
        view_spread(result.value, &list.rows, &call->body);
        web_list_give(call, &list);
    }
}

void web_spread(struct call *call)
{
    static const char usage[] = "the parameters are ltime=NUMBER and digest=NUMBER; they select one of several events with this name";
    const char *name = call->name;
    call_text(call, "name", &name); /* browsers drop a name such as ".." from the path */
    struct hearing_question wanted = {.name = bytes_of_string(name)};
    call_number(call, "ltime", 0, UINT64_MAX, &wanted.ltime, usage);
    call_number(call, "digest", 0, UINT64_MAX, &wanted.payload, usage);
    if (name[0] == '\0') {
        web_spread_list(call);
    } else if (!call_has_fault(call)) {
        ops_spread(wanted, call_op(call, reply_spread));
    }
}
