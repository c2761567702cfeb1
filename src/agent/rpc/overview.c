/* SPDX-License-Identifier: MIT
 *
 * The RPC request "top" of hearsay top: this node's figures, all members with their round trips, and the last records of the flight
 * recorder, in one answer. Only a long list of members is older than the rest, by a few turns of the loop.
 */
#include "agent/peers/survey.h"
#include "agent/peers/vitals.h"
#include "agent/rpc/requests.h"
#include "agent/views/view.h"

static void put_figures(struct text *out, const struct agent *agent)
{
    const struct hearsay_counters *c = hearsay_counters(agent->node);
    struct hearsay_store_stats store = agent_store_stats(agent);
    struct hearsay_stats s = agent_stats(agent);
    fields_put(out, FIELDS(field_str("Name", agent->name), field_str("Version", hearsay_version()),
                           field_uint("Now", hearsay_uv_now(agent->uv) / 1000), field_uint("Health", s.health_score),
                           field_uint("PacketsIn", c->packets_in), field_uint("PacketsOut", c->packets_out),
                           field_uint("BytesIn", c->bytes_in), field_uint("BytesOut", c->bytes_out), field_uint("Probes", c->probes),
                           field_uint("ProbesFailed", c->probes_failed), field_uint("Waiting", hearsay_rumors_waiting(agent->node)),
                           field_bool("Store", store.is_on), field_uint("Entries", store.entries), field_uint("StoreBytes", store.bytes)));
}

/* How the newest event spread. */
static void put_spread(struct text *out, const struct agent *agent, const struct spreading *s)
{
    const struct spread *spread = &s->spread;
    fields_put(out, FIELDS(field_text("Name", s->event.name), field_uint("Ago", agent_unix_ms(agent) - s->began_ms),
                           field_uint("Members", s->members - spread->excused), field_uint("Answered", spread->answered - spread->excused),
                           field_uint("Heard", spread->count), field_uint("Hops", spread->hops),
                           field_uint("HalfUs", spread->half_us < 0 ? 0 : (uint64_t)spread->half_us),
                           field_uint("LastUs", spread->count == 0 ? 0 : (uint64_t)spread->nodes[spread->count - 1].after_us),
                           field_bool("HasOrigin", spread->has_origin)));
}

/* The list has the problems as its body, and the members as its context and count. */
static void answer(struct session *session, struct session_list *list)
{
    struct agent *agent = session->agent;
    struct text figures = {0}, records = {0}, spread = {0};
    const struct spreading *newest = spreads_glance(agent);
    if (newest != NULL && !newest->cached.is_asking) {
        put_spread(&spread, agent, newest);
    }
    bool is_asking = (newest != NULL && newest->cached.is_asking) || vitals_is_asking(agent) || survey_is_asking(agent);
    struct listing last = {.is_json = false};
    view_records(agent, bytes_of(NULL, 0), LISTING_SLICE_ROWS, &last);
    (void)listing_write(agent, &last, &records);
    put_figures(&figures, agent);
    session_answer(session, list->seq,
                   FIELDS(field_bool("Asking", is_asking), field_encoded("Node", text_bytes(&figures)),
                          field_bin("Problems", text_bytes(&list->body)),
                          field_array("Members", list->rows.count, text_bytes(&list->rows.context)),
                          field_array("Records", last.count, text_bytes(&records)),
                          spread.size == 0 ? field_none() : field_encoded("Spread", text_bytes(&spread))));
    text_deinit(&figures);
    text_deinit(&spread);
    text_deinit(&records);
    listing_deinit(&last);
}

static void list_problems(struct session *session, struct session_list *members)
{
    struct session_list *list = session_list(session, members->seq, answer);
    list->rows = (struct listing){.context = text_take(&members->body), .count = members->rows.count};
    health_survey(session->agent, SURVEY_WITH_NOTES, SURVEY_NEWEST, &list->rows, &list->body);
}

void overview_answer(struct session *session, uint64_t seq)
{
    vitals_want(session->agent);
    struct session_list *list = session_list(session, seq, list_problems);
    view_members(session->agent, &list->rows, &list->body);
}
