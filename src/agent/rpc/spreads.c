/* SPDX-License-Identifier: MIT
 *
 * See spreads.h.
 */
#include "agent/rpc/spreads.h"

#include "agent/base/fields.h"
#include "agent/rpc/item_requests.h"

#include <math.h>

#define FRESH_MS 2000u         /* who asks again within this gets the same */
#define FRESH_WHOLE_MS 60000u  /* when all have answered that they heard it, nothing can be new */
#define GLANCE_AGE_MS 1000u    /* by then an event has usually reached all */
#define GLANCE_EVERY_MS 15000u /* asked again when not all have answered; exchanges bring it to those who missed it */
#define GLANCE_TIMES 3u
#define ACKED_MEMBERS_MAX 256u /* acks show who will not answer; more of them would crowd out the answers */
#define QUESTION_BYTES 1024u

/* All who are there now have said that they heard it: nothing can be new. */
static bool is_whole(const struct agent *agent, const struct spreading *s)
{
    return s->spread.count >= s->members && s->spread.count >= poll_population(agent);
}

/* ---- asking --------------------------------------------------------------------------------------------------------------------- */

/* Half the round trip that the coordinates make likely: the way of an answer. */
static int64_t way_us(const struct agent *agent, const struct hearsay_member *from)
{
    struct hearsay_coordinate own, theirs;
    if (from->is_self || !hearsay_get_coordinate(agent->node, agent->name, &own) ||
        !hearsay_get_coordinate(agent->node, from->name, &theirs)) {
        return 0;
    }
    double us = hearsay_round_trip(&own, &theirs) * 1e6 / 2;
    return isfinite(us) && us > 0 && us < 1e6 ? (int64_t)us : 0;
}

static void on_answer(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct spreading *s = (struct spreading *)poll;
    struct hearing_answer answer;
    if (hearing_read_answer(payload, &answer)) {
        spread_add(&s->spread, from->name, &answer, (int64_t)hearsay_uv_now(agent->uv) - way_us(agent, from));
    }
}

static void reply(struct session *session, uint64_t seq, const struct spreading *s);

static void on_done(struct agent *agent, struct poll *poll)
{
    struct spreading *s = (struct spreading *)poll;
    spread_finish(&s->spread);
    cache_finish(agent, &s->cached);
    s->began_ms = agent_unix_ms(agent) - (uint64_t)(((int64_t)s->cached.answered_us - s->spread.began_at_us) / 1000);
    for (struct session *session = agent->sessions; session != NULL; session = session->next) {
        if (session->spreading == s) {
            session->spreading = NULL;
            reply(session, session->busy_seq, s);
            session_ready(session);
        }
    }
    agent_changed(agent);
}

static void forget(struct cached *entry)
{
    spread_clear(&((struct spreading *)entry)->spread);
}

static hearsay_err ask(struct agent *agent, struct cached *entry)
{
    struct spreading *s = (struct spreading *)entry;
    struct hearsay_question query = {.name = HEARING_QUERY, .payload = text_bytes(&entry->key), .timeout_us = SPREADS_WAIT_MS * 1000u};
    spread_clear(&s->spread);
    entry->poll = (struct poll){.on_answer = on_answer, .on_done = on_done};
    s->members = poll_population(agent);
    query.wants_acks = s->members <= ACKED_MEMBERS_MAX;
    return hearing_read_question(query.payload, &s->event) ? poll_begin(agent, &entry->poll, &query) : HEARSAY_ERR_TOO_LARGE;
}

static const struct cache_kind spreads = {sizeof(struct spreading), SPREADS_KEPT, ask, forget};

static struct hearsay_bytes key_of(const struct hearsay_hearing *hearing, uint8_t buffer[QUESTION_BYTES])
{
    struct hearing_question question = hearing_of(hearing);
    return bytes_of(buffer, hearing_put_question(&question, buffer, QUESTION_BYTES));
}

const struct spreading *spreads_want(struct agent *agent, struct hearsay_bytes name, uint64_t ltime, const char **error, int *status)
{
    struct hearsay_hearing h;
    *status = 404;
    if (!hearing_find(agent, name, ltime, &h)) {
        *error = "this node remembers no such event; it keeps only recent ones, and cannot trace large events";
        return NULL;
    }
    struct hearsay_bytes key = key_of(&h, (uint8_t[QUESTION_BYTES]){0});
    const struct spreading *s = cache_find(agent, &spreads, key);
    s = cache_get(agent, &spreads, key, s != NULL && is_whole(agent, s) ? FRESH_WHOLE_MS : FRESH_MS);
    if (s == NULL || s->cached.error != HEARSAY_OK) {
        *status = 503;
        *error = s == NULL ? "too many events are being asked about already: try again in some seconds" : hearsay_err_text(s->cached.error);
        return NULL;
    }
    return s;
}

/* New events may follow each other quickly, and each round costs a query. */
static bool was_asked_lately(const struct agent *agent)
{
    const struct cached *entry = agent->cache;
    while (entry != NULL && (entry->kind != &spreads || agent_ago_ms(agent, entry->asked_us) >= FRESH_MS)) {
        entry = entry->next;
    }
    return entry != NULL;
}

const struct spreading *spreads_glance(struct agent *agent)
{
    struct hearsay_hearing h;
    if (!hearing_find(agent, bytes_of(NULL, 0), 0, &h)) {
        return NULL;
    }
    struct hearsay_bytes key = key_of(&h, (uint8_t[QUESTION_BYTES]){0});
    const struct spreading *s = cache_find(agent, &spreads, key);
    bool is_final = s != NULL && s->cached.error == HEARSAY_OK && (is_whole(agent, s) || s->cached.rounds >= GLANCE_TIMES);
    if (!is_final && agent_ago_ms(agent, h.at_us) >= GLANCE_AGE_MS && !was_asked_lately(agent)) {
        s = cache_get(agent, &spreads, key, GLANCE_EVERY_MS);
    }
    return s == NULL || s->cached.error != HEARSAY_OK ? NULL : s;
}

/* ---- the view, and the RPC request ---------------------------------------------------------------------------------------------- */

/* Below 0 it is unknown. */
static struct field span_field(enum face face, const char *in_us, const char *in_ms, int64_t us)
{
    return NAMED(field_int(in_us, us), us < 0 ? field_nil(in_ms) : field_double(in_ms, (double)us / 1000));
}

static void put_node(struct text *out, enum face face, const struct spread_node *n)
{
    fields_put(out, FIELDS(field_str(NAMED("Name", "name"), n->name), span_field(face, "AfterUs", "after_ms", n->after_us),
                           n->hops == SPREAD_NO_HOPS ? NAMED(field_int("Hops", -1), field_nil("hops")) : field_int(NAMED("Hops", "hops"), n->hops),
                           field_str(NAMED("How", "how"), spreads_how(n->how)),
                           field_str_or_nil(NAMED("From", "from"), n->from != NULL ? n->from : NAMED("", NULL))));
}

void spreads_view(const struct spreading *s, enum face face, struct text *out)
{
    const struct spread *spread = &s->spread;
    struct text nodes = {0};
    for (size_t i = 0; i < spread->count; i++) {
        put_node(&nodes, face, &spread->nodes[i]);
    }
    fields_put(out, FIELDS(field_text(NAMED("Name", "name"), s->event.name), field_uint(NAMED("LTime", "ltime"), s->event.ltime),
                           field_uint(NAMED("AtMs", "began_ms"), s->began_ms), FOR_RPC(field_bool("IsOrigin", spread->has_origin)),
                           FOR_HTTP(field_str_or_nil("origin", spread->has_origin ? spread->nodes[0].name : NULL)),
                           field_uint(NAMED("Members", "members"), s->members), field_uint(NAMED("Answered", "answered"), spread->answered),
                           field_uint(NAMED("Heard", "heard"), spread->count), field_uint(NAMED("Hops", "hops"), spread->hops),
                           span_field(face, "HalfUs", "half_ms", spread->half_us), span_field(face, "MostUs", "most_ms", spread->most_us),
                           span_field(face, "AllUs", "all_ms", spread->all_us), span_field(face, "MovedUs", "moved_ms", spread->moved_us),
                           field_array(NAMED("Nodes", "nodes"), spread->count, text_bytes(&nodes))));
    text_deinit(&nodes);
}

static void reply(struct session *session, uint64_t seq, const struct spreading *s)
{
    session_reply(session, seq, "");
    spreads_view(s, FACE_RPC, &session->output);
}

bool spreads_answer(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    uint64_t ltime = 0;
    const char *error = "";
    int status;
    bool may_be_item = false;
    if (!BODY_READ(body, INTO("Name", &name), INTO("LTime", &ltime), INTO("Items", &may_be_item))) {
        return false;
    }
    if (may_be_item && item_requests_spread(session, seq, name)) {
        return true;
    }
    const struct spreading *s = spreads_want(session->agent, name, ltime, &error, &status);
    if (s == NULL) {
        session_reply(session, seq, error);
    } else if (!s->cached.is_asking) {
        reply(session, seq, s);
    } else {
        session->spreading = s;
        session->busy_seq = seq;
        session->is_busy = true;
    }
    return true;
}
