/* SPDX-License-Identifier: MIT
 *
 * Queries through RPC: those of a client, with a record for every ack and answer; and those of others, which clients that stream them
 * may answer. Queries are numbered per connection, and texts of errors are Serf's.
 */
#include "agent/rpc/requests.h"

#include "agent/peers/query.h"
#include "agent/base/fields.h"
#include "core/wire/msgpack.h"

#define OFFERS_MAX 1024 /* queries that one connection may still answer */
#define FILTERS_MAX 256

/* A query of a client that is under way. */
struct client_query {
    struct query query; /* first */
    struct op *op;
};

/* A query that was shown to a client. */
struct offer {
    struct offer *next;
    uint64_t number, query, until_us;
};

/* ---- of clients --------------------------------------------------------------------------------------------------------------------- */

static void put_record(const struct op *op, const char *type, const char *from, struct hearsay_bytes payload)
{
    struct session *session = op->client;
    if (op->done != NULL && session->is_trusted && !session->is_closing) {
        session_answer(session, op->seq, FIELDS(field_str("From", from), field_payload("Payload", payload), field_str("Type", type)));
        session_wake(session);
    }
}

static void end_query(const struct op *op, struct op_result result)
{
    ((struct session *)op->client)->queries--;
    if (result.code == OP_OK) {
        put_record(op, "done", "", bytes_of(NULL, 0));
    }
}

static void abandon_query(struct query *query)
{
    op_finish(((struct client_query *)query)->op, OP_ERROR(OP_UNAVAILABLE, "the agent is stopping"));
    free(query);
}

static void hear(struct agent *agent, struct query *query, const struct hearsay_event *event)
{
    struct op *op = ((struct client_query *)query)->op;
    (void)agent;
    if (event->type == HEARSAY_QUERY_DONE) {
        op_finish(op, OP_SUCCESS(NULL));
        free(query);
    } else if (event->type == HEARSAY_ANSWER_TOO_LARGE) {
        put_record(op, "too-large", event->from, bytes_of(NULL, 0));
    } else {
        put_record(op, event->type == HEARSAY_QUERY_ACK ? "ack" : "response", event->from, event->payload);
    }
}

static const char *query_error(hearsay_err err, uint32_t limit, char room[100])
{
    if (err == HEARSAY_ERR_RESERVED) {
        return "Queries cannot contain the '_serf_' prefix";
    }
    if (err == HEARSAY_ERR_TOO_LARGE) {
        snprintf(room, 100, "query exceeds limit of %u bytes", limit);
        return room;
    }
    return err == HEARSAY_OK ? "" : hearsay_err_text(err);
}

static void ask(struct session *session, uint64_t seq, const struct hearsay_question *question)
{
    struct agent *agent = session->agent;
    uint32_t ticket = 0;
    char room[100];
    log_put(LOG_DEBUG, "agent: Requesting query send: %s", question->name);
    hearsay_err err = hearsay_uv_query(agent->uv, question, &ticket);
    const char *error = query_error(err, agent->query_bytes_max, room);
    session_reply(session, seq, error);
    if (err != HEARSAY_OK) {
        log_put(LOG_WARN, "agent: failed to start user query: %s", error);
        return;
    }
    struct client_query *q = must(malloc(sizeof *q));
    *q = (struct client_query){{.ticket = ticket, .hear = hear, .free = abandon_query}, op_begin(agent, end_query, session, seq)};
    session->queries++;
    query_add(agent, &q->query);
    agent_flush(agent);
}

bool session_query(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_question q = {.name = NULL};
    struct hearsay_bytes name = {NULL, 0};
    struct reader node_list = FIELD_MISSING, tag_map = FIELD_MISSING;
    struct words nodes = {0};
    struct taglist tags = {0};
    int64_t timeout_ns = 0;
    bool is_read =
        BODY_READ(body, INTO("Name", &name), INTO("Payload", &q.payload), INTO("FilterNodes", &node_list), INTO("FilterTags", &tag_map),
                  INTO("RequestAck", &q.wants_acks), INTO("RelayFactor", &q.relay_factor), INTO("Timeout", &timeout_ns)) &&
        fields_read_words(node_list, &nodes, FILTERS_MAX) && fields_read_tags(tag_map, &tags, FILTERS_MAX);
    if (is_read) {
        q.timeout_us = timeout_ns <= 0 ? 0 : ((uint64_t)timeout_ns + 999) / 1000;
        q.name = session_string(session, name);
        q.nodes = (const char *const *)nodes.at;
        q.node_count = nodes.count;
        q.tags = tags.at;
        q.tag_count = tags.count;
        ask(session, seq, &q);
    }
    lists_free_words(&nodes);
    lists_free_tags(&tags);
    return is_read;
}

/* ---- of others ------------------------------------------------------------------------------------------------------------------- */

/* Drops what is over; when there are too many, the oldest too. */
static void forget_old(struct session *session, uint64_t now)
{
    uint32_t kept = 0;
    for (struct offer **at = &session->offers; *at != NULL;) {
        struct offer *offer = *at;
        if (offer->until_us <= now || kept == OFFERS_MAX - 1) {
            *at = offer->next;
            free(offer);
        } else {
            at = &offer->next;
            kept++;
        }
    }
}

uint64_t session_offer(struct session *session, const struct hearsay_event *event)
{
    struct agent *agent = session->agent;
    forget_old(session, hearsay_uv_now(agent->uv));
    struct offer *offer = must(malloc(sizeof *offer));
    *offer = (struct offer){session->offers, ++session->last_offer, event->query, event->until_us};
    session->offers = offer;
    return offer->number;
}

static const char *respond(struct session *session, uint64_t number, struct hearsay_bytes payload, char room[100])
{
    struct agent *agent = session->agent;
    forget_old(session, hearsay_uv_now(agent->uv));
    const struct offer *offer = session->offers;
    while (offer != NULL && offer->number != number) {
        offer = offer->next;
    }
    hearsay_err err = HEARSAY_ERR_UNKNOWN_QUERY;
    if (offer != NULL) {
        err = hearsay_uv_respond(agent->uv, offer->query, payload.data, payload.size);
    }
    switch (err) {
    case HEARSAY_OK:
        return "";
    case HEARSAY_ERR_UNKNOWN_QUERY:
        return "No pending queries matching ID";
    case HEARSAY_ERR_ANSWERED:
        return "failed to respond to key query: response already sent";
    case HEARSAY_ERR_TOO_LARGE:
        snprintf(room, 100, "failed to respond to key query: response exceeds limit of %u bytes", agent->response_bytes_max);
        return room;
    default:
        return hearsay_err_text(err);
    }
}

bool session_respond(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    uint64_t number = 0;
    struct hearsay_bytes payload = {NULL, 0};
    char room[100];
    if (!BODY_READ(body, INTO("ID", &number), INTO("Payload", &payload))) {
        return false;
    }
    session_reply(session, seq, respond(session, number, payload, room));
    agent_flush(session->agent);
    return true;
}

void session_forget_offers(struct session *session)
{
    forget_old(session, UINT64_MAX);
}
