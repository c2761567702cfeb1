/* SPDX-License-Identifier: MIT
 *
 * See requests.h. Texts of errors are Serf's where Serf has them, because clients compare them.
 */
#include "agent/rpc/requests.h"

#include "agent/config/secret.h"
#include "agent/config/tags.h"
#include "agent/log/problems.h"
#include "agent/peers/documents.h"
#include "agent/peers/vitals.h"
#include "agent/rpc/catalog.h"
#include "agent/base/fields.h"
#include "agent/items/spool.h"
#include "agent/rpc/item_requests.h"
#include "agent/rpc/keys.h"
#include "agent/rpc/kv.h"
#include "agent/rpc/pending.h"
#include "agent/rpc/queries.h"
#include "agent/rpc/records.h"
#include "agent/rpc/reports.h"
#include "agent/rpc/spreads.h"
#include "agent/services/leftovers.h"
#include "agent/peers/cache.h"
#include "agent/rpc/sending.h"

#define JOIN_PEERS 1024

static bool handshake(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    int64_t version = 0;
    if (!BODY_READ(body, INTO("Version", &version))) {
        return false;
    }
    bool is_new = version == 1 && !session->is_shaken;
    session_reply(session, seq, version != 1 ? "Unsupported IPC version" : is_new ? "" : "Handshake already performed");
    session->is_shaken |= is_new;
    return true;
}

static bool authenticate(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes token = {NULL, 0};
    if (!BODY_READ(body, INTO("AuthKey", &token))) {
        return false;
    }
    const char *secret = session->agent->rpc_auth;
    bool is_right = secret_equal(secret == NULL ? "" : secret, token); /* without a token only none is right, as in Serf */
    session->is_trusted |= is_right;
    session_reply(session, seq, is_right ? "" : "Invalid authentication token");
    return true;
}

/* The texts are Serf's. size: of name and payload. */
static const char *event_error(hearsay_err err, size_t size, uint32_t limit, char room[120])
{
    if (err == HEARSAY_ERR_TOO_LARGE) {
        snprintf(room, 120, "%suser event exceeds configured limit of %u bytes %s encoding", size > limit ? "" : "encoded ", limit,
                 size > limit ? "before" : "after");
        return room;
    }
    return err == HEARSAY_OK ? "" : hearsay_err_text(err);
}

static bool event(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0}, payload = {NULL, 0};
    bool is_coalescing = false;
    if (!BODY_READ(body, INTO("Name", &name), INTO("Payload", &payload), INTO("Coalesce", &is_coalescing))) {
        return false;
    }
    struct agent *agent = session->agent;
    char *text = fields_string(name), room[120];
    log_put(LOG_DEBUG, "agent: requesting user event send: %s. Coalesced: %s", text, is_coalescing ? "true" : "false");
    hearsay_err err = hearsay_uv_send_event(agent->uv, text, payload.data, payload.size, is_coalescing);
    const char *error = event_error(err, name.size + payload.size, agent->event_bytes_max, room);
    if (err != HEARSAY_OK) {
        log_put(LOG_WARN, "agent: failed to send user event: %s", error);
    }
    free(text);
    if (err == HEARSAY_OK) {
        sending_begin(session, seq);
    } else {
        session_reply(session, seq, error);
    }
    agent_flush(agent);
    return true;
}

static bool force_leave(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    bool is_pruning = false;
    if (!BODY_READ(body, INTO("Node", &name), INTO("Prune", &is_pruning))) {
        return false;
    }
    struct agent *agent = session->agent;
    char *text = fields_string(name);
    log_put(LOG_INFO, "agent: Force leaving node: %s%s", text, is_pruning ? " (prune)" : "");
    hearsay_err err = hearsay_uv_force_leave(agent->uv, text, is_pruning);
    if (err == HEARSAY_ERR_UNKNOWN_MEMBER && is_pruning) {
        (void)leftovers_prune(agent, text);
    }
    if (err == HEARSAY_ERR_UNKNOWN_MEMBER) {
        log_put(LOG_WARN, "agent: force leave: no member is called %s; the others were informed anyway", text);
        err = HEARSAY_OK;
    }
    free(text);
    session_reply(session, seq, err == HEARSAY_OK ? "" : hearsay_err_text(err));
    agent_flush(agent);
    return true;
}

/* ---- join: answered when all addresses are decided, or soon after the first answer (driver/joins.c) ---- */

static void on_joined(void *user, size_t contacted, const char *error)
{
    const char *reason = contacted > 0 ? "" : error == NULL ? "nobody answered" : error;
    if (contacted == 0) {
        log_put(LOG_WARN, "agent: error joining: %s", reason);
    }
    log_put(LOG_INFO, "agent: joined: %zu nodes", contacted);
    pending_reply(user, reason, FIELDS(field_uint("Num", contacted)));
}

static bool join(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct words peers = {0};
    struct reader existing = FIELD_MISSING;
    bool is_replaying = false;
    bool is_read = BODY_READ(body, INTO("Existing", &existing), INTO("Replay", &is_replaying)) && fields_read_words(existing, &peers, JOIN_PEERS);
    if (is_read) {
        struct agent *agent = session->agent;
        log_put(LOG_INFO, "agent: joining: %zu addresses, the first is %s, replay: %s", peers.count,
                peers.count == 0 ? "missing" : peers.at[0], is_replaying ? "true" : "false");
        agent_join(agent, (const char *const *)peers.at, peers.count, is_replaying, on_joined, pending_begin(session, seq));
    }
    lists_free_words(&peers);
    return is_read;
}

void requests_forget(struct session *session)
{
    pending_forget(session);
    spool_forget(session->agent, session);
    query_forget(session->agent, session);
    session_forget_offers(session);
    kv_forget(session);
    catalog_forget(session);
}

static void on_event(void *part, const struct hearsay_event *event)
{
    struct agent *agent = part;
    catalog_event(agent, event);
    if (event->type == HEARSAY_PUT_DONE || event->type == HEARSAY_REPAIR_DONE) {
        kv_event(agent, event);
    } else if (event->type == HEARSAY_ENTRY_CHANGED && (kv_is_watched(agent) || catalog_is_watched(agent))) {
        agent_changed(agent);
    }
}

static void tell_watchers(void *agent)
{
    kv_tell_watchers(agent);
    catalog_tell_watchers(agent);
}

static bool reload(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    (void)body;
    if (session->agent->state != AGENT_IS_RUNNING || session->agent->loop == NULL) {
        session_reply(session, seq, "the agent is not running any more");
        return true;
    }
    session->is_busy = session->is_reloading = true;
    session->busy_seq = seq;
    agent_notify(session->agent, AGENT_RELOAD_WANTED);
    return true;
}

static void tell_reloaded(void *part)
{
    struct agent *agent = part;
    const char *error = "", *waiting = "";
    for (const struct hearsay_problem *p = problems_next(NULL); p != NULL; p = problems_next(p)) {
        error = strcmp(p->kind->id, "config-invalid") == 0 || strcmp(p->kind->id, "certificate-not-loaded") == 0 ? p->text : error;
        waiting = strcmp(p->kind->id, "restart-needed") == 0 ? p->text : waiting;
    }
    for (struct session *s = agent->sessions; s != NULL; s = s->next) {
        if (s->is_reloading) {
            s->is_reloading = false;
            session_reply(s, s->busy_seq, error);
            fields_put(&s->output, FIELDS(field_str("Waiting", waiting)));
            session_ready(s);
        }
    }
}

void requests_open(struct agent *agent)
{
    sending_open(agent);
    agent_listen(agent, EVENTS_ALL, on_event, agent);
    agent_listen(agent, EVENTS_ANSWER, query_event, agent);
    agent_on(agent, AGENT_CHECK, poll_check, agent);
    agent_on(agent, AGENT_STOPPING, query_abandon_all, agent);
    item_requests_open(agent);
    agent_on(agent, AGENT_CHANGED, tell_watchers, agent);
    agent_on(agent, AGENT_RELOAD_DONE, tell_reloaded, agent);
}

void requests_left(struct agent *agent)
{
    for (struct session *s = agent->sessions; s != NULL; s = s->next) {
        if (s->is_busy && s->is_leaving) {
            session_reply(s, s->busy_seq, "");
            session_ready(s);
        }
    }
}

void requests_deinit(struct agent *agent)
{
    kv_forget_all(agent);
    hearsay_services_destroy(agent->catalog);
    agent->catalog = NULL;
    text_deinit(&agent->members);
    cache_deinit(agent);
    spool_deinit(agent);
    documents_deinit(agent);
}

static bool leave(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    (void)body;
    session->is_busy = true;
    session->is_leaving = true;
    session->busy_seq = seq;
    agent_leave(session->agent);
    return true;
}

/* ---- tags ---- */

static void on_tags_kept(void *user, const char *error)
{
    pending_reply(user, error == NULL ? "" : error, NULL);
}

static void change_tags(struct session *session, uint64_t seq, const struct taglist *tags)
{
    struct agent *agent = session->agent;
    hearsay_err err = hearsay_uv_set_tags(agent->uv, tags->at, tags->count);
    if (err != HEARSAY_OK) {
        session_reply(session, seq, err == HEARSAY_ERR_TOO_LARGE ? "Encoded length of tags exceeds limit of 512 bytes" : hearsay_err_text(err));
        return;
    }
    struct pending *pending = pending_begin(session, seq);
    agent_flush(agent);
    agent_save_tags(agent, tags, on_tags_kept, pending);
}

/* A request of its own, because Serf's reply to "tags" has no room for it. */
static bool tags_kept(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    const struct config *config = session->agent->config;
    (void)body;
    session_reply(session, seq, config != NULL && tags_are_kept(config) ? "" : "not kept");
    return true;
}

static bool tags(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct taglist now = {0}, added = {0};
    tags_of_node(session->agent->node, &now);
    struct reader gone = FIELD_MISSING, set = FIELD_MISSING;
    bool is_read = BODY_READ(body, INTO("DeleteTags", &gone), INTO("Tags", &set)) && fields_read_tags(set, &added, 512);
    for (uint32_t n = msgpack_get_array(&gone); n > 0 && !gone.is_bad; n--) {
        lists_delete_tag(&now, msgpack_get_raw(&gone));
    }
    is_read = is_read && !gone.is_bad;
    if (is_read) {
        lists_copy_tags(&now, &added);
        change_tags(session, seq, &now);
    }
    lists_free_tags(&now);
    lists_free_tags(&added);
    return is_read;
}

static const struct request_kind kinds[] = {
    {"handshake", true, handshake},
    {"auth", true, authenticate},
    {"event", true, event},
    {"force-leave", true, force_leave},
    {"join", true, join},
    {"leave", false, leave},
    {"reload", false, reload},
    {"tags", true, tags},
    {"tags-kept", false, tags_kept},
    {"members", false, views_members},
    {"members-filtered", true, views_members_filtered},
    {"stats", false, views_stats},
    {"stream", true, records_stream},
    {"monitor", true, records_monitor},
    {"stop", true, records_stop},
    {"query", true, session_query},
    {"respond", true, session_respond},
    {"get-coordinate", true, views_coordinate},
    {"install-key", true, keys_install},
    {"use-key", true, keys_use},
    {"remove-key", true, keys_remove},
    {"list-keys", false, keys_list},
    {"seeds", false, keys_seeds},
    {"top", false, overview_answer},
    {"document", true, reports_document},
    {"documents", true, reports_documents},
    {"problems", true, reports_problems},
    {"why", true, views_why},
    {"spread", true, spreads_answer},
    {"health", false, views_health},
    {"event-large", true, kv_event_large},
    {"item-list", false, item_requests_list},
    {"item-retry", true, item_requests_retry},
    {"item-send", true, item_requests_send},
    {"item-send-with", true, item_requests_send},
    {"item-withdraw", true, item_requests_withdraw},
    {"kv-put", true, kv_put},
    {"kv-delete", true, kv_delete},
    {"kv-get", true, kv_get},
    {"kv-list", true, kv_list},
    {"kv-watch", true, kv_watch},
    {"kv-status", false, kv_status},
    {"kv-repair", true, kv_repair},
    {"kv-tune", true, kv_tune},
    {"service-register", true, catalog_register},
    {"service-deregister", true, catalog_deregister},
    {"service-maint", true, catalog_maint},
    {"service-prune", true, catalog_prune},
    {"service-report", true, catalog_report},
    {"service-list", true, catalog_list},
    {"service-watch", true, catalog_watch},
    {"service-checks", false, catalog_checks},
};

const struct request_kind *requests_find(const char *name)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strcmp(kinds[i].name, name) == 0) {
            return &kinds[i];
        }
    }
    return NULL;
}

bool requests_follows(const struct request_kind *kind)
{
    return kind->run == records_stream || kind->run == records_monitor || kind->run == kv_watch || kind->run == catalog_watch;
}
