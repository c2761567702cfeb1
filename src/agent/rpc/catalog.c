/* SPDX-License-Identifier: MIT
 *
 * See catalog.h. A watcher is told the whole answer anew, when its connection takes it: of several changes in between it sees the last
 * state only, so a slow one costs nothing.
 */
#include "agent/rpc/catalog.h"

#include "agent/base/fields.h"
#include "agent/rpc/pending.h"
#include "agent/services/registry.h"

#define WATCHES 32 /* of one session */

struct catalog_watch {
    struct catalog_watch *next;
    uint64_t seq, told, digest; /* told: the index */
    struct text name, tag, node;
    bool is_healthy_only, is_unhealthy_only, is_fresh;
};

/* ---- wishes ---------------------------------------------------------------------------------------------------------------------- */

struct wish {
    struct hearsay_bytes definition, id, reason, check, output;
    uint64_t state;
    bool is_off, has_more;
};

static bool read_wish(struct hearsay_bytes body, struct wish *wish)
{
    *wish = (struct wish){.is_off = false};
    return BODY_READ(body, INTO("Definition", &wish->definition), INTO("ID", &wish->id), INTO("Reason", &wish->reason),
                     INTO("Check", &wish->check), INTO("Output", &wish->output), INTO("State", &wish->state), INTO("Off", &wish->is_off),
                     INTO("More", &wish->has_more)) &&
           wish->state <= HEARSAY_SERVICE_CRITICAL;
}

/* Of those who are only part of an agent. */
static bool has_none(struct session *session, uint64_t seq)
{
    bool is_none = session->agent->registry == NULL;
    if (is_none) {
        session_reply(session, seq, "services are not kept here");
    }
    return is_none;
}

/* Answers with an empty map, or the sentence that says why not. */
static bool answer(struct session *session, uint64_t seq, const char *error)
{
    session_reply(session, seq, error);
    if (error[0] == '\0') {
        text_put(&session->output, "\x80", 1);
    }
    return true;
}

struct outcome {
    struct pending *pending;
    char error[600];
};

static void on_kept(void *user, const char *error)
{
    struct outcome *outcome = user;
    if (error != NULL && outcome->error[0] == '\0') {
        snprintf(outcome->error, sizeof outcome->error, "done, but it will not survive a restart until the disk has space: %s", error);
    }
    pending_reply(outcome->pending, outcome->error, outcome->error[0] == '\0' ? FIELDS(field_none()) : NULL);
    free(outcome);
}

/* The same, when all changes are on disk. A refusal waits too, because it ends a series of registrations. */
static bool answer_when_kept(struct session *session, uint64_t seq, const char *error)
{
    struct outcome *outcome = must(malloc(sizeof *outcome));
    outcome->pending = pending_begin(session, seq);
    snprintf(outcome->error, sizeof outcome->error, "%s", error);
    registry_sync(session->agent->registry, on_kept, outcome);
    return true;
}

bool catalog_register(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct wish wish;
    if (!read_wish(body, &wish)) {
        return false;
    }
    if (has_none(session, seq)) {
        return true;
    }
    const char *error = registry_register(session->agent->registry, wish.definition, wish.has_more);
    return wish.has_more && error[0] == '\0' ? answer(session, seq, error) : answer_when_kept(session, seq, error);
}

bool catalog_deregister(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct wish wish;
    if (!read_wish(body, &wish)) {
        return false;
    }
    if (has_none(session, seq)) {
        return true;
    }
    char *id = fields_string(wish.id);
    (void)answer_when_kept(session, seq, registry_deregister(session->agent->registry, id));
    free(id);
    return true;
}

bool catalog_maint(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct wish wish;
    if (!read_wish(body, &wish)) {
        return false;
    }
    if (has_none(session, seq)) {
        return true;
    }
    char *id = fields_string(wish.id), *reason = fields_string(wish.reason);
    (void)answer_when_kept(session, seq, registry_maintain(session->agent->registry, id, wish.is_off ? NULL : reason));
    free(id);
    free(reason);
    return true;
}

bool catalog_report(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct wish wish;
    if (!read_wish(body, &wish)) {
        return false;
    }
    if (has_none(session, seq)) {
        return true;
    }
    char *id = fields_string(wish.id), *check = fields_string(wish.check);
    (void)answer(session, seq, registry_report(session->agent->registry, id, check, (enum hearsay_service_state)wish.state, wish.output));
    free(id);
    free(check);
    return true;
}

/* ---- looking ----------------------------------------------------------------------------------------------------------------------- */

static bool read_query(struct hearsay_bytes body, struct catalog_query *query)
{
    *query = (struct catalog_query){.is_healthy_only = false};
    return BODY_READ(body, INTO("Name", &query->name), INTO("Tag", &query->tag), INTO("Healthy", &query->is_healthy_only),
                     INTO("Node", &query->node), INTO("Unhealthy", &query->is_unhealthy_only));
}

static void put_services(struct session *session, uint64_t seq, const struct text *json)
{
    uint8_t head[5] = {0xdb}; /* str 32 */
    bytes_put_u32(head + 1, (uint32_t)json->size);
    session_answer(session, seq, FIELDS(field_encoded("Services", bytes_of(head, sizeof head))));
    text_put(&session->output, json->data, json->size);
}

static void show(struct session *session, uint64_t seq, const struct catalog_query *query)
{
    struct text json = {0};
    catalog_json(session->agent, query, &json);
    put_services(session, seq, &json);
    text_deinit(&json);
}

static const char *store_off(const struct agent *agent)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(agent->node, &stats);
    return stats.is_on && agent->catalog != NULL ? "" : "the store of this agent is off, and services are kept there: start it with --store"
                                                        " (package: \"store\": true in /etc/hearsay/settings.json)";
}

bool catalog_list(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct catalog_query query;
    const char *error = store_off(session->agent);
    if (!read_query(body, &query)) {
        return false;
    }
    if (error[0] != '\0') {
        session_reply(session, seq, error);
    } else {
        show(session, seq, &query);
    }
    return true;
}

bool catalog_prune(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    if (!BODY_READ(body, INTO("Node", &name))) {
        return false;
    }
    char *node = fields_string(name);
    struct pruning done = {.error = store_off(session->agent)};
    if (done.error[0] == '\0') {
        done = leftovers_prune(session->agent, name.size == 0 ? NULL : node);
    }
    if (done.error[0] == '\0') {
        session_answer(session, seq, FIELDS(field_uint("Removed", done.removed)));
    } else {
        session_reply(session, seq, done.error);
    }
    free(node);
    return true;
}

bool catalog_checks(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct text json = {0};
    (void)body;
    if (has_none(session, seq)) {
        return true;
    }
    registry_json(session->agent->registry, &json);
    put_services(session, seq, &json);
    text_deinit(&json);
    return true;
}

/* ---- watching ------------------------------------------------------------------------------------------------------------------------ */

static bool has_watch(const struct session *session, uint64_t seq, uint32_t *count)
{
    *count = 0;
    for (const struct catalog_watch *w = session->catalog_watches; w != NULL; w = w->next) {
        ++*count;
        if (w->seq == seq) {
            return true;
        }
    }
    return false;
}

bool catalog_watch(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct catalog_query query;
    uint32_t count;
    if (!read_query(body, &query)) {
        return false;
    }
    const char *error = store_off(session->agent);
    error = error[0] != '\0'                  ? error
            : has_watch(session, seq, &count) ? "Stream with given sequence exists"
            : count >= WATCHES                ? "Too many streams on this connection"
                                              : "";
    session_reply(session, seq, error);
    if (error[0] == '\0') {
        struct catalog_watch *watch = must(calloc(1, sizeof *watch));
        watch->seq = seq;
        watch->is_fresh = true;
        watch->is_healthy_only = query.is_healthy_only;
        watch->is_unhealthy_only = query.is_unhealthy_only;
        text_put(&watch->node, query.node.data, query.node.size);
        text_put(&watch->name, query.name.data, query.name.size);
        text_put(&watch->tag, query.tag.data, query.tag.size);
        watch->next = session->catalog_watches;
        session->catalog_watches = watch;
        agent_changed(session->agent);
    }
    return true;
}

static void tell(struct agent *agent, struct session *session, struct catalog_watch *watch)
{
    struct catalog_query query = {.name = text_bytes(&watch->name), .tag = text_bytes(&watch->tag), .is_healthy_only = watch->is_healthy_only,
                                  .node = text_bytes(&watch->node), .is_unhealthy_only = watch->is_unhealthy_only};
    uint64_t index = catalog_index(agent, query.name);
    uint64_t digest = watch->is_fresh || index != watch->told ? catalog_digest(agent, &query) : watch->digest;
    watch->told = index;
    if (watch->is_fresh || digest != watch->digest) {
        watch->is_fresh = false;
        watch->digest = digest;
        show(session, watch->seq, &query);
    }
}

void catalog_tell_watchers(struct agent *agent)
{
    for (struct session *s = agent->sessions; s != NULL; s = s->next) {
        if (s->catalog_watches == NULL || s->is_paused || s->is_closing) {
            continue;
        }
        for (struct catalog_watch *watch = s->catalog_watches; watch != NULL && s->output.size < SESSION_ANSWER_BYTES; watch = watch->next) {
            tell(agent, s, watch);
        }
        s->has_untold |= s->output.size >= SESSION_ANSWER_BYTES;
        session_wake(s);
    }
}

bool catalog_is_watched(const struct agent *agent)
{
    for (const struct session *s = agent->sessions; s != NULL; s = s->next) {
        if (s->catalog_watches != NULL) {
            return true;
        }
    }
    return false;
}

void catalog_event(struct agent *agent, const struct hearsay_event *event)
{
    if (agent->catalog == NULL) { /* the agent is just being put together */
        return;
    }
    hearsay_services_on_event(agent->catalog, event);
    if ((EVENT(event->type) & EVENTS_MEMBER) != 0 && catalog_is_watched(agent)) {
        agent_changed(agent);
    }
}

void catalog_unwatch(struct session *session, uint64_t seq)
{
    struct catalog_watch **at = &session->catalog_watches;
    while (*at != NULL && (*at)->seq != seq) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        struct catalog_watch *gone = *at;
        *at = gone->next;
        text_deinit(&gone->name);
        text_deinit(&gone->tag);
        text_deinit(&gone->node);
        free(gone);
    }
}

void catalog_forget(struct session *session)
{
    while (session->catalog_watches != NULL) {
        catalog_unwatch(session, session->catalog_watches->seq);
    }
}
