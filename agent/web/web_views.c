/* SPDX-License-Identifier: MIT
 *
 * What HTTP shows of the node, as JSON. Names and tags are strangers' bytes: they are written by text_json, which escapes them.
 */
#include "agent/log/eventlog.h"
#include "agent/peers/survey.h"
#include "agent/peers/verdicts.h"
#include "agent/peers/vitals.h"
#include "agent/rpc/fields.h"
#include "agent/views/health.h"
#include "agent/web/web.h"
#include "driver/address.h"

#include <math.h>

static uint64_t unix_of(const struct agent *agent, uint64_t at_us)
{
    return agent_unix_ms(agent) - agent_ago_ms(agent, at_us);
}

/* Where it is in the network, and the round trip from us that this makes likely. */
static void put_coordinate(struct text *out, const struct agent *agent, const struct hearsay_coordinate *own, const char *name)
{
    struct hearsay_coordinate c;
    if (!hearsay_get_coordinate(agent->node, name, &c)) {
        return;
    }
    text_puts(out, ",\"coordinate\":[");
    for (int i = 0; i < HEARSAY_DIMENSIONS; i++) {
        text_printf(out, "%s%.6g", i == 0 ? "" : ",", isfinite(c.vec[i]) ? c.vec[i] : 0);
    }
    text_printf(out, "],\"height\":%.6g", isfinite(c.height) ? c.height : 0);
    double ms = own == NULL ? NAN : hearsay_round_trip(own, &c) * 1000;
    if (isfinite(ms)) {
        text_printf(out, ",\"rtt_ms\":%.3f", ms);
    }
}

/* How well it is, by its own word. */
static void put_vitals(struct text *out, const struct agent *agent, const struct hearsay_member *m)
{
    struct vital vital;
    uint64_t age_ms;
    if (vitals_of(agent, m, &vital, &age_ms)) {
        text_printf(out, ",\"health\":{\"score\":%llu,\"waiting\":%llu,\"pauses\":%llu,\"paused_ms\":%llu,\"probes_failed\":%llu,\"age_ms\":%llu}",
                    (unsigned long long)vital.score, (unsigned long long)vital.waiting, (unsigned long long)vital.pauses,
                    (unsigned long long)vital.paused_ms, (unsigned long long)vital.probes_failed, (unsigned long long)age_ms);
    }
}

void web_members(const struct agent *agent, struct text *out)
{
    struct hearsay_coordinate own;
    bool is_placed = hearsay_get_coordinate(agent->node, agent->name, &own);
    struct hearsay_member m;
    char ip[46];
    text_puts(out, "[");
    for (size_t position = 0, count = 0; hearsay_next_member(agent->node, &position, &m); count++) {
        address_host_text(&m.address, ip);
        text_puts(out, count == 0 ? "\n" : ",\n");
        text_puts(out, "{\"name\":");
        text_json_c(out, m.name);
        text_printf(out, ",\"addr\":\"%s\",\"port\":%u,\"status\":\"%s\",\"incarnation\":%u,\"since_ms\":%llu,\"self\":%s,\"hearsay\":%s,\"tags\":",
                    ip, m.address.port, hearsay_status_text(m.status), m.incarnation,
                    (unsigned long long)unix_of(agent, m.status_since_us), m.is_self ? "true" : "false",
                    m.abilities != 0 ? "true" : "false");
        eventlog_put_tags(out, &m);
        put_coordinate(out, agent, is_placed && !m.is_self ? &own : NULL, m.name);
        put_vitals(out, agent, &m);
        text_puts(out, "}");
    }
    text_puts(out, "\n]\n");
}

static void put_store(struct text *out, const struct agent *agent)
{
    static const char *const modes[] = {"", "push", "pull", "push-pull"};
    struct hearsay_store_stats s;
    hearsay_get_store_stats(agent->node, &s);
    if (!s.is_on) {
        text_puts(out, "null");
        return;
    }
    text_printf(out, "{\"entries\":%llu,\"tombstones\":%llu,\"bytes\":%llu,\"memory_bytes\":%llu,\"pending\":%llu,\"unsettled\":%llu,"
                     "\"root_epoch\":%u,\"root_entries\":%llu,\"root\":\"",
                (unsigned long long)s.entries, (unsigned long long)s.tombstones, (unsigned long long)s.bytes, (unsigned long long)s.memory,
                (unsigned long long)s.pending, (unsigned long long)s.unsettled, s.root_epoch, (unsigned long long)s.root_count);
    for (size_t i = 0; i < sizeof s.root; i++) {
        text_printf(out, "%02x", s.root[i]);
    }
    text_printf(out, "\",\"change\":%llu,\"purged_until_ms\":%llu,\"clock_ahead_ms\":%lld,\"clock_astray\":%s,\"mode\":\"%s\",\"fanout\":%u,"
                     "\"interval_ms\":%u,\"durable\":%s}",
                (unsigned long long)s.change, (unsigned long long)(s.purge_hlc >> 16), (long long)s.clock_ahead_ms,
                s.is_clock_astray ? "true" : "false", modes[agent->store.mode & 3], agent->store.fanout, agent->store.interval_ms,
                agent->store.path != NULL ? "true" : "false");
}

void web_status(const struct agent *agent, struct text *out)
{
    const struct hearsay_counters *counters = hearsay_counters(agent->node);
    struct hearsay_stats s;
    hearsay_get_stats(agent->node, &s);
    text_puts(out, "{\"name\":");
    text_json_c(out, agent->name);
    text_printf(out,
                ",\"version\":\"%s\",\"unix_ms\":%llu,\"encrypted\":%s,\"leaving\":%s,\"health_score\":%u,\n"
                "\"members\":{\"all\":%u,\"alive\":%u,\"suspect\":%u,\"failed\":%u,\"left\":%u},\n"
                "\"clocks\":{\"members\":%llu,\"events\":%llu,\"queries\":%llu},\n"
                "\"queues\":{\"members\":%u,\"intents\":%u,\"events\":%u,\"queries\":%u},\"streams\":%u,\n\"counters\":{",
                hearsay_version(), (unsigned long long)agent_unix_ms(agent), s.is_encrypted ? "true" : "false",
                s.is_leaving ? "true" : "false", s.health_score, s.members, s.alive, s.suspect, s.failed, s.left,
                (unsigned long long)s.member_time, (unsigned long long)s.event_time, (unsigned long long)s.query_time, s.member_queue,
                s.intent_queue, s.event_queue, s.query_queue, s.streams);
    const char *comma = "";
#define PUT_ONE(field, sentence)                                                                                                           \
    text_printf(out, "%s\"" #field "\":%llu", comma, (unsigned long long)counters->field);                                                 \
    comma = ",";
    HEARSAY_COUNTERS(PUT_ONE)
#undef PUT_ONE
    text_puts(out, "},\n\"store\":");
    put_store(out, agent);
    text_puts(out, "}\n");
}

void web_store(const struct agent *agent, struct text *out)
{
    struct hearsay_store_peer peer;
    const char *comma = "";
    text_puts(out, "{\"store\":");
    put_store(out, agent);
    text_puts(out, ",\n\"peers\":[");
    for (size_t position = 0; hearsay_next_store_peer(agent->node, &position, &peer);) {
        if (peer.name != NULL) {
            text_printf(out, "%s\n{\"name\":", comma);
            text_json_c(out, peer.name);
            text_printf(out,
                        ",\"up\":%s,\"equal_epoch\":%u,\"repairs\":%llu,\"bytes_in\":%llu,\"bytes_out\":%llu,\"entries_in\":%llu,"
                        "\"entries_out\":%llu}",
                        peer.is_up ? "true" : "false", peer.equal_epoch, (unsigned long long)peer.sessions, (unsigned long long)peer.bytes_in,
                        (unsigned long long)peer.bytes_out, (unsigned long long)peer.entries_in, (unsigned long long)peer.entries_out);
            comma = ",";
        }
    }
    text_puts(out, "\n]}\n");
}

struct pieces {
    struct text *out;
    bool is_any;
};

static void put_piece(void *context, const char *key, const char *word, uint64_t number)
{
    struct pieces *pieces = context;
    text_printf(pieces->out, "%s\"%s\":", pieces->is_any ? "," : "", key);
    if (word != NULL) {
        text_json_c(pieces->out, word);
    } else {
        text_printf(pieces->out, "%llu", (unsigned long long)number);
    }
    pieces->is_any = true;
}

static void put_why(const struct agent *agent, const char *name, const char *diagnosis, struct text *out)
{
    struct hearsay_record record;
    const char *comma = "";
    text_puts(out, "{\"name\":");
    text_json_c(out, name);
    text_puts(out, ",\"observer\":");
    text_json_c(out, agent->name);
    if (diagnosis != NULL) {
        text_puts(out, ",\"diagnosis\":");
        text_json_c(out, diagnosis);
    }
    text_puts(out, ",\"records\":[");
    for (size_t position = 0; hearsay_next_record(agent->node, &position, &record);) {
        if (record.name == NULL || strcmp(record.name, name) != 0) {
            continue;
        }
        struct pieces pieces = {.out = out};
        const char *event = record.type == HEARSAY_EVENT_COUNT ? "note" : hearsay_event_text(record.type);
        text_printf(out, "%s\n{\"at_ms\":%llu,\"event\":\"%s\",\"cause\":{", comma, (unsigned long long)unix_of(agent, record.at_us), event);
        eventlog_visit_cause(&record.cause, put_piece, &pieces);
        text_puts(out, "}");
        eventlog_put_text(out, event, &record.cause);
        text_puts(out, "}");
        comma = ",";
    }
    text_puts(out, "\n]}\n");
}

/* ---- routes ---- */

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
    text_printf(&body, "{\"status\":\"alive\",\"health_score\":%u}\n", stats.health_score);
    web_give(answer, 200, &body);
}

void web_answer_metrics(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    health_check(web->agent);
    web_metrics(web->agent, web->settings.metrics, request->accept, &body);
    answer->type = "text/plain; version=0.0.4; charset=utf-8";
    web_give(answer, 200, &body);
}

void web_answer_members(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    if (request->arguments[0] != NULL && strcmp(request->arguments[0], "health=ask") == 0) {
        vitals_want(web->agent);
    }
    web_members(web->agent, &body);
    web_give(answer, 200, &body);
}

void web_answer_status(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    (void)request;
    web_status(web->agent, &body);
    web_give(answer, 200, &body);
}

void web_answer_store(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct text body = {0};
    (void)request;
    web_store(web->agent, &body);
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
    bool is_asking;
    const char *diagnosis = read_switch(request, "ask", &is_asking) && is_asking ? verdicts_want(web->agent, name) : NULL;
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
    fields_json(&body, FIELDS(field_bool("ready", is_ready), field_text("why", text_bytes(&why))));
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
