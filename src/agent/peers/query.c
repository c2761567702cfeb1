/* SPDX-License-Identifier: MIT
 *
 * See query.h.
 */
#include "agent/peers/query.h"
#include "core/base/search.h"

#define ANSWER_AFTER_ACK_MS 500

void query_add(struct agent *agent, struct query *query)
{
    query->next = agent->queries;
    agent->queries = query;
}

void query_drop(struct agent *agent, struct query *query)
{
    LIST_UNLINK(query, agent->queries, query, next);
}

void query_event(void *part, const struct hearsay_event *event)
{
    bool is_end = event->type == HEARSAY_QUERY_DONE;
    struct agent *agent = part;
    struct query *query = agent->queries;
    while (query != NULL && query->ticket != event->ticket) {
        query = query->next;
    }
    if (query != NULL) {
        if (is_end) {
            query_drop(agent, query);
        }
        query->hear(agent, query, event);
    }
}

void query_abandon_all(void *part)
{
    struct agent *agent = part;
    while (agent->queries != NULL) {
        struct query *query = agent->queries;
        agent->queries = query->next;
        if (query->free != NULL) {
            query->free(query);
        }
    }
}

/* ---- for the agent itself ------------------------------------------------------------------------------------------------------- */

uint32_t poll_population(const struct agent *agent)
{
    struct hearsay_stats stats = agent_stats(agent);
    return stats.alive + stats.suspect;
}

static void hear_poll(struct agent *agent, struct query *query, const struct hearsay_event *event)
{
    struct poll *poll = (struct poll *)query;
    struct hearsay_member from;
    if (event->type == HEARSAY_QUERY_RESPONSE && hearsay_find_member(agent->node, event->from, &from)) {
        poll->answers++;
        poll->on_answer(agent, poll, &from, event->payload);
    }
    if (event->type == HEARSAY_QUERY_ACK && poll->on_ack != NULL) {
        poll->on_ack(poll, event->from);
    }
    if (event->type == HEARSAY_QUERY_ACK) {
        poll->acks++;
        poll->acked_at = hearsay_uv_now(agent->uv);
    }
    if (event->type == HEARSAY_QUERY_DONE || poll->answers >= poll->expected) {
        query_drop(agent, query);
        poll->on_done(agent, poll);
    }
}

static bool is_in_vain(const struct agent *agent, const struct poll *poll)
{
    uint32_t living = poll_population(agent);
    return poll->answers >= living || (poll->acks >= living && agent_ago_ms(agent, poll->acked_at) >= ANSWER_AFTER_ACK_MS);
}

void poll_check(void *part)
{
    struct agent *agent = part;
    for (struct query *query = agent->queries; query != NULL;) {
        if (query->hear == hear_poll && is_in_vain(agent, (struct poll *)query)) {
            hear_poll(agent, query, &(struct hearsay_event){.type = HEARSAY_QUERY_DONE});
            query = agent->queries; /* on_done may have changed the list */
        } else {
            query = query->next;
        }
    }
}

hearsay_err poll_begin(struct agent *agent, struct poll *poll, const struct hearsay_question *question)
{
    poll->query.hear = hear_poll;
    poll->expected = poll->expected > 0 ? poll->expected : poll_population(agent);
    poll->answers = poll->acks = 0;
    query_add(agent, &poll->query);
    hearsay_err err = hearsay_uv_query(agent->uv, question, &poll->query.ticket);
    if (err != HEARSAY_OK) {
        query_drop(agent, &poll->query);
        return err;
    }
    agent_flush(agent);
    return HEARSAY_OK;
}
