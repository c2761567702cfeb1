/* SPDX-License-Identifier: MIT
 *
 * What a client may ask who can only observe the cluster (agent/access/caller.h). Each request that is not listed here is refused.
 */
#include "agent/rpc/requests.h"

#include "agent/access/caller.h"
#include "agent/access/refusals.h"
#include "agent/log/failures.h"
#include "core/wire/query_names.h"

#define OPEN_REQUESTS                                                                                                                      \
    "handshake,auth,stop,members,members-filtered,stats,get-coordinate,health,problems,why,seeds,tags-kept,kv-status,service-list,"        \
    "service-watch,service-checks"
#define KEY_REQUESTS "install-key,use-key,remove-key,list-keys" /* they ask observers_withhold_keys, which is stricter */
#define OPEN_DOCUMENTS "status,problems,members,store,services,metrics"

static bool streams_only_members(struct hearsay_bytes body)
{
    struct hearsay_bytes type = {NULL, 0};
    struct reader after = {0};
    if (!BODY_READ(body, INTO("Type", &type), INTO("After", &after)) || type.size > SESSION_FILTER_BYTES) {
        return false;
    }

    struct filter filter;
    bool resumes = reader_left(&after) > 0 && !msgpack_peek_nil(&after);
    bool is_so = filter_parse(&filter, (const char *)type.data, type.size) && !resumes;
    for (size_t i = 0; i < filter.words.count; i++) {
        is_so &= bytes_begin_with(bytes_of_string(filter.words.at[i]), "member-");
    }
    filter_free(&filter);
    return is_so;
}

/* `hearsay why` asks all members with this query. Agents answer it themselves. */
static bool asks_why(struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    return BODY_READ(body, INTO("Name", &name)) && msgpack_is(name, RECALL_QUERY);
}

static bool wants_open_document(struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    return BODY_READ(body, INTO("Name", &name)) && lists_has_name(OPEN_DOCUMENTS, name);
}

static bool only_observes(const struct request_kind *kind, struct hearsay_bytes body)
{
    if (strcmp(kind->name, "stream") == 0) {
        return streams_only_members(body);
    }
    if (strcmp(kind->name, "query") == 0) {
        return asks_why(body);
    }
    if (strcmp(kind->name, "document") == 0) {
        return wants_open_document(body);
    }
    return lists_has_name(OPEN_REQUESTS, bytes_of_string(kind->name));
}

static void log_refusal(struct session *session, const char *reason)
{
    char line[CALLER_REASON_SIZE + 64];
    snprintf(line, sizeof line, "RPC refused %s: %s", session->command, reason);
    refusals_log(session->refusals, session->agent, "RPC", LOG_WARN, line);
    failures_note(FAILURE_REFUSED, reason);
}

bool observers_include(struct session *session)
{
    return session->peer != NULL && !caller_is_trusted(session->agent->config, session->peer);
}

bool observers_refuse(struct session *session, const struct request_kind *kind, struct hearsay_bytes body)
{
    /* The handshake asks the kernel too, because the client is sure to be there only while it waits for an answer. */
    if (!observers_include(session) || only_observes(kind, body)) {
        return false;
    }
    if (lists_has_name(KEY_REQUESTS, bytes_of_string(kind->name))) {
        return false;
    }

    char reason[CALLER_REASON_SIZE];
    log_refusal(session, caller_explain_distrust(session->peer, "rpc_auth", reason));
    session_reply(session, session->seq, reason);
    if (session_has_asked(session, "join")) { /* Serf's client waits for this body after an error too */
        fields_put(&session->output, FIELDS(field_uint("Num", 0)));
    }

    session->command[0] = '\0'; /* an agent that stops would wait for a client whose last request was "leave" */
    return true;
}

bool observers_withhold_keys(struct session *session)
{
    return session->peer != NULL && !caller_is_owner(session->peer);
}
