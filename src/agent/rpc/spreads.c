/* SPDX-License-Identifier: MIT
 *
 * See spreads.h.
 */
#include "agent/rpc/spreads.h"

#include "agent/rpc/fields.h"
#include "agent/rpc/item_requests.h"

#include <math.h>

#define FRESH_US 2000000u         /* who asks again within this gets the same */
#define FRESH_WHOLE_US 60000000u  /* when all have answered that they heard it, nothing can be new */
#define GLANCE_AGE_US 1000000u    /* by then an event has usually reached all */
#define GLANCE_EVERY_US 15000000u /* asked again when not all have answered; exchanges bring it to those who missed it */
#define GLANCE_TIMES 3u
#define ACKED_MEMBERS_MAX 256u /* acks show who will not answer; more of them would crowd out the answers */
#define QUESTION_BYTES 1024u

struct spreads {
    struct spreading at[SPREADS_KEPT];
    uint64_t glanced_us;
};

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
    s->over_us = hearsay_uv_now(agent->uv);
    s->began_ms = agent_unix_ms(agent) - (uint64_t)(((int64_t)s->over_us - s->spread.began_at_us) / 1000);
    s->is_over = true;
    for (struct session *session = agent->sessions; session != NULL; session = session->next) {
        if (session->spreading == s) {
            session->spreading = NULL;
            reply(session, session->busy_seq, s);
            session_ready(session);
        }
    }
    agent_changed(agent);
}

static void forget(struct spreading *s)
{
    spread_clear(&s->spread);
    free(s->name);
    *s = (struct spreading){.name = NULL};
}

static hearsay_err ask(struct agent *agent, struct spreading *s, const struct hearing_question *question)
{
    uint8_t room[QUESTION_BYTES];
    size_t size = hearing_put_question(question, room, sizeof room);
    struct hearsay_question query = {.name = HEARING_QUERY, .payload = bytes_of(room, size), .timeout_us = SPREADS_WAIT_MS * 1000u};
    spread_clear(&s->spread);
    s->poll = (struct poll){.on_answer = on_answer, .on_done = on_done};
    s->members = poll_population(agent);
    query.wants_acks = s->members <= ACKED_MEMBERS_MAX;
    s->asked_us = hearsay_uv_now(agent->uv);
    s->is_over = false;
    s->times++;
    return size == 0 ? HEARSAY_ERR_TOO_LARGE : poll_begin(agent, &s->poll, &query);
}

static bool is_of(const struct spreading *s, const struct hearing_question *question)
{
    return s->name != NULL && s->ltime == question->ltime && s->payload == question->payload &&
           bytes_equal(bytes_of(s->name, s->name_size), question->name);
}

/* That of this event, else a free place, else the oldest that is over. NULL = all are under way. */
static struct spreading *place_of(struct agent *agent, const struct hearing_question *question)
{
    if (agent->spreads == NULL) {
        agent->spreads = must(calloc(1, sizeof *agent->spreads));
    }
    struct spreading *best = NULL;
    for (size_t i = 0; i < SPREADS_KEPT; i++) {
        struct spreading *s = &agent->spreads->at[i];
        if (is_of(s, question)) {
            return s;
        }
        bool is_free = s->name == NULL || s->is_over;
        best = is_free && (best == NULL || s->over_us < best->over_us) ? s : best;
    }
    return best;
}

static void take(struct spreading *s, const struct hearing_question *question)
{
    forget(s);
    s->name = must(malloc(question->name.size + 1));
    s->name_size = question->name.size;
    bytes_copy(s->name, question->name.data, question->name.size);
    s->ltime = question->ltime;
    s->payload = question->payload;
}

const struct spreading *spreads_want(struct agent *agent, struct hearsay_bytes name, uint64_t ltime, const char **error, int *status)
{
    struct hearsay_hearing h;
    *status = 404;
    if (!hearing_find(agent, name, ltime, &h)) {
        *error = "this node remembers no such event";
        return NULL;
    }
    struct hearing_question question = hearing_of(&h);
    struct spreading *s = place_of(agent, &question);
    *status = 503;
    if (s == NULL) {
        *error = "too many events are being asked about already: try again in some seconds";
        return NULL;
    }
    uint64_t fresh = is_whole(agent, s) ? FRESH_WHOLE_US : FRESH_US;
    if (is_of(s, &question) && (!s->is_over || hearsay_uv_now(agent->uv) - s->over_us < fresh)) {
        return s;
    }
    if (!is_of(s, &question)) {
        take(s, &question);
    }
    hearsay_err err = ask(agent, s, &question);
    if (err != HEARSAY_OK) {
        forget(s);
        *error = hearsay_err_text(err);
        return NULL;
    }
    return s;
}

const struct spreading *spreads_glance(struct agent *agent)
{
    struct hearsay_hearing h;
    const char *error;
    int status;
    uint64_t now = hearsay_uv_now(agent->uv);
    if (!hearing_find(agent, bytes_of(NULL, 0), 0, &h)) {
        return NULL;
    }
    struct hearing_question question = hearing_of(&h);
    const struct spreading *s = place_of(agent, &question);
    bool is_known = s != NULL && is_of(s, &question);
    if (is_known && (!s->is_over || is_whole(agent, s) || s->times >= GLANCE_TIMES || now - s->over_us < GLANCE_EVERY_US)) {
        return s;
    }
    uint64_t *glanced = &agent->spreads->glanced_us;
    if (now - h.at_us < GLANCE_AGE_US || (*glanced != 0 && now - *glanced < FRESH_US)) {
        return is_known ? s : NULL;
    }
    *glanced = now;
    return spreads_want(agent, h.name, h.ltime, &error, &status);
}

void spreads_deinit(struct agent *agent)
{
    for (size_t i = 0; agent->spreads != NULL && i < SPREADS_KEPT; i++) {
        forget(&agent->spreads->at[i]);
    }
    free(agent->spreads);
    agent->spreads = NULL;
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
    fields_put(out, FIELDS(field_text(NAMED("Name", "name"), bytes_of(s->name, s->name_size)), field_uint(NAMED("LTime", "ltime"), s->ltime),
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
    } else if (s->is_over) {
        reply(session, seq, s);
    } else {
        session->spreading = s;
        session->busy_seq = seq;
        session->is_busy = true;
    }
    return true;
}
