/* SPDX-License-Identifier: MIT
 *
 * The requests kv-watch and service-watch. A session takes from its watches only as much as its connection takes from it.
 */
#include "agent/rpc/requests.h"

#include "agent/views/kv_write.h"

/* False if there is nothing to tell. */
static bool tell_one(struct session *session, struct session_watch *w, uint64_t unix_ms)
{
    struct hearsay_entry entry;
    enum watch_step step = ops_watch_next(session->agent, &w->watch, &entry);
    if (step == WATCH_NOTHING) {
        return false;
    }
    if (step == WATCH_SERVICES) {
        catalog_show(session, w->seq, &w->watch.query);
        return true;
    }
    session_reply(session, w->seq, "");
    if (step == WATCH_RESET) {
        kv_write_mark(&session->output, "reset", 0, NULL);
    } else if (step == WATCH_LISTED) {
        kv_write_mark(&session->output, "listed", w->watch.number, ops_gap(session->agent, NEED_ALL_ENTRIES));
    } else {
        kv_write_change(&session->output, session->agent, &entry, unix_ms, step == WATCH_CHANGE ? w->watch.number : 0);
    }
    return true;
}

void watching_tell(struct session *session)
{
    uint64_t unix_ms = agent_unix_ms(session->agent);
    size_t before = session->output.size;
    session->has_untold = false;
    for (struct session_watch *w = session->watches; w != NULL && !session->has_untold;) {
        session->has_untold = session->output.size >= SESSION_ANSWER_BYTES || slice_is_over(session->slice);
        if (!session->has_untold && !tell_one(session, w, unix_ms)) {
            w = w->next;
        }
    }
    if (session->has_untold || session->output.size > before) {
        session_wake(session);
    }
}

void watching_tell_all(void *part)
{
    for (struct session *s = ((struct agent *)part)->sessions; s != NULL; s = s->next) {
        if (s->watches != NULL && !s->is_paused && !s->is_closing) {
            watching_tell(s);
        }
    }
}

/* Answers the request. NULL if it is refused. */
static struct watch *add_watch(struct session *session, uint64_t seq, bool is_of_services, const char *error)
{
    uint32_t count = 0;
    for (const struct session_watch *w = session->watches; w != NULL && error[0] == '\0'; w = w->next) {
        if (w->watch.is_of_services == is_of_services && w->seq == seq) {
            error = "Stream with given sequence exists";
        }
        count += w->watch.is_of_services == is_of_services;
    }
    if (error[0] == '\0' && count >= SESSION_STREAMS) {
        error = "Too many streams on this connection";
    }
    session_reply(session, seq, error);
    if (error[0] != '\0') {
        return NULL;
    }
    struct session_watch *added = must(malloc(sizeof *added));
    *added = (struct session_watch){.next = session->watches, .seq = seq};
    session->watches = added;
    agent_changed(session->agent);
    return &added->watch;
}

bool watching_keys(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes prefix = {NULL, 0};
    uint64_t after = UINT64_MAX;
    if (!BODY_READ(body, INTO("Prefix", &prefix), INTO("After", &after))) {
        return false;
    }
    const char *error = ops_check_store(session->agent, NEED_NOTHING).text;
    if (error[0] == '\0' && prefix.size > HEARSAY_KEY_MAX) {
        error = "the prefix is longer than a key can be";
    }
    struct watch *watch = add_watch(session, seq, false, error);
    if (watch != NULL) {
        ops_watch_keys(session->agent, watch, prefix, after);
    }
    return true;
}

bool watching_services(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct catalog_query query;
    if (!catalog_read_query(body, &query)) {
        return false;
    }
    struct watch *watch = add_watch(session, seq, true, ops_check_catalog(session->agent).text);
    if (watch != NULL) {
        ops_watch_services(watch, &query);
    }
    return true;
}

void watching_stop(struct session *session, uint64_t seq)
{
    for (struct session_watch **at = &session->watches, *w; (w = *at) != NULL;) {
        if (w->seq == seq) {
            *at = w->next;
            ops_watch_deinit(&w->watch);
            free(w);
        } else {
            at = &w->next;
        }
    }
}

static void on_change(void *part, const struct hearsay_event *event)
{
    struct agent *agent = part;
    const struct session *s = agent->sessions;
    (void)event;
    while (s != NULL && s->watches == NULL) {
        s = s->next;
    }
    if (s != NULL) {
        agent_changed(agent);
    }
}

void watching_open(struct agent *agent)
{
    agent_listen(agent, EVENT(HEARSAY_ENTRY_CHANGED) | EVENTS_MEMBER, on_change, agent);
    agent_on(agent, AGENT_CHANGED, watching_tell_all, agent);
}
