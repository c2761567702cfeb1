/* SPDX-License-Identifier: MIT
 *
 * The RPC request "top" of hearsay top: this node's figures, all members with their round trips, and the last records of the flight recorder,
 * in one answer, so that what is shown together was true together.
 */
#include "agent/peers/survey.h"
#include "agent/peers/vitals.h"
#include "agent/rpc/fields.h"
#include "agent/rpc/requests.h"
#include "agent/rpc/spreads.h"

#include <math.h>

#define RECORDS 256u /* the newest of the recorder */

static void put_figures(struct text *out, const struct agent *agent)
{
    const struct hearsay_counters *c = hearsay_counters(agent->node);
    struct hearsay_store_stats store;
    struct hearsay_stats s;
    hearsay_get_stats(agent->node, &s);
    hearsay_get_store_stats(agent->node, &store);
    fields_put(out, FIELDS(field_str("Name", agent->name), field_str("Version", hearsay_version()),
                           field_uint("Now", hearsay_uv_now(agent->uv) / 1000), field_uint("Health", s.health_score),
                           field_uint("PacketsIn", c->packets_in), field_uint("PacketsOut", c->packets_out),
                           field_uint("BytesIn", c->bytes_in), field_uint("BytesOut", c->bytes_out), field_uint("Probes", c->probes),
                           field_uint("ProbesFailed", c->probes_failed), field_uint("Waiting", hearsay_rumors_waiting(agent->node)),
                           field_bool("Store", store.is_on), field_uint("Entries", store.entries), field_uint("StoreBytes", store.bytes)));
}

/* In microseconds; 0 = not known. */
static uint64_t round_trip_us(const struct agent *agent, const struct hearsay_coordinate *own, const struct hearsay_member *m)
{
    struct hearsay_coordinate other;
    if (own == NULL || m->is_self || !hearsay_get_coordinate(agent->node, m->name, &other)) {
        return 0;
    }
    double us = hearsay_round_trip(own, &other) * 1e6;
    return isfinite(us) && us >= 1 && us < 1e12 ? (uint64_t)us : 0;
}

static uint32_t put_members(struct text *out, const struct agent *agent)
{
    struct hearsay_coordinate own;
    bool is_placed = hearsay_get_coordinate(agent->node, agent->name, &own);
    struct hearsay_member m;
    uint32_t count = 0;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        struct hearsay_bytes key, value;
        char place[56];
        struct text tags = {0};
        struct vital vital;
        uint64_t age_ms = 0;
        if (m.status == HEARSAY_NONE) {
            continue;
        }
        hearsay_address_text(&m.address, place, sizeof place);
        for (size_t at = 0; hearsay_next_tag(&m, &at, &key, &value);) {
            text_puts(&tags, tags.size == 0 ? "" : ",");
            text_put(&tags, key.data, key.size);
            text_puts(&tags, "=");
            text_put(&tags, value.data, value.size);
        }
        bool is_heard = vitals_of(agent, &m, &vital, &age_ms);
        fields_put(out, FIELDS(is_heard ? field_uint("Score", vital.score) : field_none(),
                               is_heard ? field_uint("ScoreAge", age_ms) : field_none(), field_str("Name", m.name), field_str("Address", place),
                               field_str("Status", hearsay_status_text(m.status)), field_uint("Since", agent_ago_ms(agent, m.status_since_us)),
                               field_uint("RoundTrip", round_trip_us(agent, is_placed ? &own : NULL, &m)), field_bool("Self", m.is_self),
                               field_text("Tags", text_bytes(&tags))));
        text_deinit(&tags);
        count++;
    }
    return count;
}

static uint32_t put_records(struct text *out, const struct agent *agent)
{
    struct hearsay_record record;
    uint32_t all = 0, count = 0;
    for (size_t position = 0; hearsay_next_record(agent->node, &position, &record);) {
        all++;
    }
    for (size_t position = 0; hearsay_next_record(agent->node, &position, &record);) {
        if (all-- > RECORDS || record.name == NULL) {
            continue;
        }
        fields_put(out, FIELDS(field_str("Name", record.name),
                               field_str("Event", record.type == HEARSAY_EVENT_COUNT ? "note" : hearsay_event_text(record.type)),
                               field_str("Reason", hearsay_reason_text(record.cause.reason)),
                               field_str("Accuser", record.cause.accuser == NULL ? "" : record.cause.accuser),
                               field_uint("Ago", agent_ago_ms(agent, record.at_us))));
        count++;
    }
    return count;
}

/* How the newest event spread. */
static void put_spread(struct text *out, const struct agent *agent, const struct spreading *s)
{
    const struct spread *spread = &s->spread;
    fields_put(out, FIELDS(field_text("Name", bytes_of(s->name, s->name_size)),
                           field_uint("Ago", agent_unix_ms(agent) - s->began_ms), field_uint("Members", s->members),
                           field_uint("Answered", spread->answered), field_uint("Heard", spread->count), field_uint("Hops", spread->hops),
                           field_uint("HalfUs", spread->half_us < 0 ? 0 : (uint64_t)spread->half_us),
                           field_uint("LastUs", spread->count == 0 ? 0 : (uint64_t)spread->nodes[spread->count - 1].after_us),
                           field_bool("HasOrigin", spread->has_origin)));
}

bool overview_answer(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct agent *agent = session->agent;
    struct text figures = {0}, members = {0}, records = {0}, spread = {0}, problems = {0};
    const struct spreading *newest = spreads_glance(agent);
    vitals_want(agent);
    survey_json(agent, &problems);
    if (newest != NULL && newest->is_over) {
        put_spread(&spread, agent, newest);
    }
    bool is_asking = (newest != NULL && !newest->is_over) || vitals_is_asking(agent) || survey_is_asking(agent);
    uint32_t member_count = put_members(&members, agent), record_count = put_records(&records, agent);
    (void)body;
    put_figures(&figures, agent);
    session_answer(session, seq, FIELDS(field_bool("Asking", is_asking), field_encoded("Node", text_bytes(&figures)),
                                        field_bin("Problems", text_bytes(&problems)),
                                        field_array("Members", member_count, text_bytes(&members)),
                                        field_array("Records", record_count, text_bytes(&records)),
                                        spread.size == 0 ? field_none() : field_encoded("Spread", text_bytes(&spread))));
    text_deinit(&figures);
    text_deinit(&spread);
    text_deinit(&problems);
    text_deinit(&members);
    text_deinit(&records);
    return true;
}
