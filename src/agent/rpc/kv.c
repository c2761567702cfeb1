/* SPDX-License-Identifier: MIT
 *
 * See kv.h: the requests that end at once or when the node says so. Watching is in kv_watch.c.
 */
#include "agent/rpc/kv.h"

#include "agent/log/log.h"
#include "agent/base/fields.h"
#include "agent/views/kv_write.h"
#include "agent/views/view.h"
#include "agent/views/kv_writers.h"

#include <hearsay/services.h>

#define PAGE_BYTES ((size_t)256 << 10)
#define PAGE_ENTRIES 1000u
#define TIMEOUT_MS 86400000u /* whoever waits longer waits for ever */

/* ---- puts: answered when the node reports; the client may be gone by then ---- */

struct kv_wish {
    struct kv_wish *next;    /* oldest first, which is nearly the order of the answers */
    struct session *session; /* NULL = it is gone */
    uint64_t seq;
    uint64_t deadline_us; /* when the client wants to hear that it takes too long; UINT64_MAX = never */
    uint32_t ticket;
};

/* timeout_ms 0 = the client waits as long as it takes. */
static void expect(struct session *session, uint64_t seq, uint32_t ticket, uint64_t timeout_ms)
{
    struct agent *agent = session->agent;
    struct kv_wish *wish = must(malloc(sizeof *wish));
    *wish = (struct kv_wish){.session = session, .seq = seq, .ticket = ticket, .deadline_us = UINT64_MAX};
    if (timeout_ms > 0 && timeout_ms < TIMEOUT_MS) {
        wish->deadline_us = hearsay_uv_now(agent->uv) + timeout_ms * 1000;
        agent_later(agent, timeout_ms, kv_expire, agent);
    }
    if (agent->wishes == NULL) {
        agent->wishes = wish;
    } else {
        agent->last_wish->next = wish;
    }
    agent->last_wish = wish;
    session->wishes++;
    if (session->wishes >= KV_PUTS) {
        session->is_busy = true;
        session->is_crowded = true;
    }
}

static struct kv_wish *take_wish(struct agent *agent, uint32_t ticket)
{
    struct kv_wish *before = NULL, *wish = agent->wishes;
    while (wish != NULL && wish->ticket != ticket) {
        before = wish;
        wish = wish->next;
    }
    if (wish != NULL) {
        *(before == NULL ? &agent->wishes : &before->next) = wish->next;
        agent->last_wish = agent->last_wish == wish ? before : agent->last_wish;
    }
    return wish;
}

static void put_empty(struct session *session)
{
    text_put(&session->output, "\x80", 1); /* a map without fields */
}

/* The answer is appended: what waited for it may go on. */
static void settle(struct session *session)
{
    session->wishes--;
    if (session->is_crowded && session->wishes < KV_PUTS) {
        session->is_crowded = false;
        session_ready(session);
    } else {
        session_wake(session);
    }
}

const char *kv_failure(const struct agent *agent, const struct hearsay_event *event)
{
    const char *fault = event->type == HEARSAY_PUT_DONE && event->copies == 0 ? kv_state(agent).disk_fault : NULL;
    return fault != NULL && agent->store.path != NULL ? fault : event->text == NULL ? "it failed" : event->text;
}

static void answer(const struct kv_wish *wish, const struct hearsay_event *event)
{
    struct session *session = wish->session;
    if (!event->is_ok) {
        session_reply(session, wish->seq, kv_failure(session->agent, event));
    } else {
        session_reply(session, wish->seq, "");
        (event->type == HEARSAY_REPAIR_DONE ? kv_write_repaired : kv_write_done)(&session->output, event);
    }
    settle(session);
}

void kv_event(struct agent *agent, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_REPAIR_DONE && event->ticket == 0) {
        log_put(LOG_ERR, "agent: the store of %s cannot be compared with ours: %s", event->member.name, event->text);
    }
    struct kv_wish *wish = take_wish(agent, event->ticket);
    if (wish != NULL && wish->session != NULL) {
        answer(wish, event);
    }
    free(wish);
}

void kv_expire(void *part)
{
    struct agent *agent = part;
    uint64_t now = hearsay_uv_now(agent->uv), next = UINT64_MAX;
    for (struct kv_wish *wish = agent->wishes; wish != NULL; wish = wish->next) {
        struct session *session = wish->session;
        if (session != NULL && wish->deadline_us <= now) {
            wish->session = NULL; /* the node's report, when it comes, is for nobody */
            session_reply(session, wish->seq, "not confirmed in time; the write stays and may still spread");
            settle(session);
        } else if (session != NULL) {
            next = wish->deadline_us < next ? wish->deadline_us : next;
        }
    }
    if (next != UINT64_MAX) {
        agent_later(agent, (next - now) / 1000 + 1, kv_expire, agent);
    }
}

void kv_forget(struct session *session)
{
    for (struct kv_wish *wish = session->agent->wishes; wish != NULL; wish = wish->next) {
        if (wish->session == session) {
            wish->session = NULL;
        }
    }
    kv_unwatch_all(session);
}

void kv_forget_all(struct agent *agent)
{
    while (agent->wishes != NULL) {
        struct kv_wish *gone = agent->wishes;
        agent->wishes = gone->next;
        free(gone);
    }
    agent->last_wish = NULL;
    kv_writers_deinit(agent);
}

struct write {
    struct hearsay_bytes key, value;
    uint64_t ttl_ms, timeout_ms;
    uint32_t copies;
};

static bool read_write(struct hearsay_bytes body, struct write *write)
{
    *write = (struct write){.copies = 1};
    return BODY_READ(body, INTO("Key", &write->key), INTO("Value", &write->value), INTO("TTL", &write->ttl_ms), INTO("Copies", &write->copies),
                     INTO("Timeout", &write->timeout_ms));
}

static const char *store_error(const struct agent *agent, hearsay_err err)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(agent->node, &stats);
    return !stats.is_on                   ? KV_OFF
           : err == HEARSAY_OK            ? ""
           : err == HEARSAY_ERR_TOO_LARGE ? "the value is larger than this agent's store_value_max"
                                          : hearsay_err_text(err);
}

bool kv_is_reserved(struct hearsay_bytes key)
{
    struct hearsay_bytes prefix = bytes_of_string(HEARSAY_SERVICE_PREFIX);
    return key.size >= prefix.size && memcmp(key.data, prefix.data, prefix.size) == 0;
}

static bool write_one(struct session *session, uint64_t seq, struct hearsay_bytes body, bool is_delete)
{
    struct agent *s = session->agent;
    struct write w;
    uint32_t ticket = 0;
    hearsay_err err;
    if (!read_write(body, &w)) {
        return false;
    }
    if (kv_is_reserved(w.key)) {
        session_reply(session, seq, "keys that begin with _service/ are written by services: use hearsay service register and deregister");
        return true;
    }
    if (is_delete) {
        err = hearsay_uv_delete(s->uv, w.key, w.copies, &ticket);
    } else {
        err = hearsay_uv_put(s->uv, w.key, w.value, w.ttl_ms, w.copies, &ticket);
    }
    if (err != HEARSAY_OK) {
        session_reply(session, seq, store_error(s, err));
        return true;
    }
    expect(session, seq, ticket, w.timeout_ms);
    agent_flush(s); /* only now, so that an answer finds who waits for it */
    return true;
}

bool kv_put(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    return write_one(session, seq, body, false);
}

bool kv_delete(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    return write_one(session, seq, body, true);
}

/* ---- looking ---- */

static bool is_off(struct session *session, uint64_t seq)
{
    const char *error = store_error(session->agent, HEARSAY_OK);
    if (error[0] != '\0') {
        session_reply(session, seq, error);
    }
    return error[0] != '\0';
}

bool kv_get(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct write w;
    struct hearsay_entry entry;
    if (!read_write(body, &w)) {
        return false;
    }
    if (is_off(session, seq)) {
        return true;
    }
    bool is_found = hearsay_get(session->agent->node, w.key, &entry);
    const char *gap = is_found ? NULL : kv_state(session->agent).gap;
    if (gap != NULL) {
        char error[200];
        snprintf(error, sizeof error, KV_INCOMPLETE, gap);
        session_reply(session, seq, error);
        return true;
    }
    session_reply(session, seq, "");
    if (is_found) {
        kv_write_entry(&session->output, FACE_RPC, session->agent, &entry, agent_unix_ms(session->agent), true);
    } else {
        put_empty(session);
    }
    return true;
}

bool kv_list(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct agent *agent = session->agent;
    struct hearsay_bytes prefix = {NULL, 0}, after = {NULL, 0};
    bool has_values = false, is_more;
    struct hearsay_entry entry;
    struct text entries = {0};
    uint32_t count = 0;
    if (!BODY_READ(body, INTO("Prefix", &prefix), INTO("After", &after), INTO("Values", &has_values))) {
        return false;
    }
    if (is_off(session, seq)) {
        return true;
    }
    uint64_t unix_ms = agent_unix_ms(agent);
    while ((is_more = hearsay_next_entry(agent->node, prefix, &after, &entry)) && count < PAGE_ENTRIES &&
           entries.size < PAGE_BYTES) {
        kv_write_entry(&entries, FACE_RPC, session->agent, &entry, unix_ms, has_values);
        count++;
    }
    struct kv_state state = kv_state(agent);
    session_answer(session, seq,
                   FIELDS(field_bool("More", is_more), field_array("Entries", count, text_bytes(&entries)),
                          state.gap == NULL ? field_none() : field_str("Incomplete", state.gap),
                          state.is_brief ? field_bool("Brief", true) : field_none()));
    text_deinit(&entries);
    return true;
}

bool kv_status(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    (void)body;
    if (!is_off(session, seq)) {
        session_reply(session, seq, "");
        view_store(session->agent, FACE_RPC, &session->output);
    }
    return true;
}

/* ---- repair, tune --------------------------------------------------------------------------------------------------------------- */

bool kv_repair(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct agent *s = session->agent;
    struct hearsay_bytes member = {NULL, 0};
    uint64_t timeout_ms = 0;
    uint32_t ticket = 0;
    if (!BODY_READ(body, INTO("Member", &member), INTO("Timeout", &timeout_ms))) {
        return false;
    }
    char *name = member.size == 0 ? NULL : fields_string(member);
    hearsay_err err =
        hearsay_uv_repair(s->uv, name, &ticket);
    free(name);
    if (err == HEARSAY_ERR_UNKNOWN_MEMBER) {
        session_reply(session, seq,
                      member.size == 0 ? "no other member has the store now" : "this member has no store, or is not alive");
    } else if (err != HEARSAY_OK) {
        session_reply(session, seq, store_error(s, err));
    } else {
        expect(session, seq, ticket, timeout_ms);
        agent_flush(s);
    }
    return true;
}

bool kv_tune(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct agent *s = session->agent;
    struct agent_store store = s->store; /* what is not given stays */
    if (!BODY_READ(body, INTO("Mode", &store.mode), INTO("Fanout", &store.fanout), INTO("Interval", &store.interval_ms),
                   INTO("Eager", &store.is_eager))) {
        return false;
    }
    enum hearsay_store_mode mode = (enum hearsay_store_mode)store.mode;
    hearsay_err err = store.is_eager == s->store.is_eager ? HEARSAY_OK : hearsay_uv_store_set_eager(s->uv, store.is_eager);
    if (err == HEARSAY_OK) {
        s->store.is_eager = store.is_eager;
        err = hearsay_uv_store_tune(s->uv, mode, store.fanout, store.interval_ms);
    }
    if (err == HEARSAY_OK) {
        s->store = store;
        session_answer(session, seq, FIELDS(field_uint("Mode", store.mode), field_uint("Fanout", store.fanout),
                                            field_uint("Interval", store.interval_ms), field_bool("Eager", store.is_eager)));
    } else {
        session_reply(session, seq, err == HEARSAY_ERR_OPTION ? hearsay_last_error(s->node, err) : store_error(s, err));
    }
    return true;
}

/* ---- large events ----------------------------------------------------------------------------------------------------------------- */

/* Who is alive, and who of them is known to fetch such events. */
static void put_audience(struct session *session)
{
    const struct agent *s = session->agent;
    struct hearsay_member member;
    uint32_t alive = 0, able = 0;
    for (size_t position = 0; hearsay_next_member(s->node, &position, &member);) {
        if (member.status == HEARSAY_ALIVE || member.status == HEARSAY_SUSPECT) {
            alive++;
            able += (member.abilities & HEARSAY_CAN_FETCH) != 0;
        }
    }
    fields_put(&session->output, FIELDS(field_uint("Hearsay", able), field_uint("Alive", alive)));
}

bool kv_event_large(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct agent *s = session->agent;
    struct hearsay_bytes name = {NULL, 0}, payload = {NULL, 0};
    if (!BODY_READ(body, INTO("Name", &name), INTO("Payload", &payload))) {
        return false;
    }
    char *text = fields_string(name);
    hearsay_err err = hearsay_uv_send_large_event(s->uv, text, payload.data, payload.size);
    free(text);
    session_reply(session, seq,
                  err == HEARSAY_ERR_TOO_LARGE ? "the event has more than 1 MiB"
                  : err == HEARSAY_OK          ? ""
                                               : hearsay_err_text(err));
    if (err == HEARSAY_OK) {
        put_audience(session);
    }
    agent_flush(s);
    return true;
}
