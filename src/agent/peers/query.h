/* SPDX-License-Identifier: MIT
 *
 * Queries of this agent that are under way, whoever asked: a client of RPC, or the agent itself for those who look at the cluster. Who
 * asked hears each ack and answer, then the end. And the queries of other agents to this one, which it answers by itself.
 */
#ifndef HEARSAY_AGENT_QUERY_H
#define HEARSAY_AGENT_QUERY_H

#include "agent/agent.h"

/* The struct of whoever asks begins with it. */
struct query {
    struct query *next;
    uint32_t ticket;
    /* Any of EVENTS_ANSWER, whatever was asked: members choose what they send. Only HEARSAY_QUERY_DONE takes the query off the list. */
    void (*hear)(struct agent *agent, struct query *query, const struct hearsay_event *event);
    void (*free)(struct query *query); /* the agent stops; NULL = it is freed elsewhere */
};

/* On the list, so that it hears its answers. None comes before agent_flush. */
void query_add(struct agent *agent, struct query *query);
void query_drop(struct agent *agent, struct query *query);
/* Listens to EVENTS_ANSWER, and gives each to the query that it belongs to. part is the agent. */
void query_event(void *part, const struct hearsay_event *event);
/* Ends all queries. Their owners may still use the node, so it must exist. part is the agent. */
void query_abandon_all(void *part);

/* A query whose answers the agent reads: from members only, from each once. It is over when all have answered. */
struct poll {
    struct query query; /* first */
    uint32_t expected, answers, acks;
    uint64_t acked_at;
    void (*on_ack)(struct poll *poll, const char *from); /* may be NULL */
    void (*on_answer)(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload);
    /* All have answered, or the time is over. It may come before poll_begin returns. */
    void (*on_done)(struct agent *agent, struct poll *poll);
};

/* Asks; the poll must live until on_done. So many answers are expected, or as many as are alive (0). */
hearsay_err poll_begin(struct agent *agent, struct poll *poll, const struct hearsay_question *question);
/* Ends the polls that wait only for members that have failed, or that acknowledged without an answer, as Serf does. part is the agent. */
void poll_check(void *part);
static inline bool poll_is_living(const struct hearsay_member *m)
{
    return m->status == HEARSAY_ALIVE || m->status == HEARSAY_SUSPECT || m->status == HEARSAY_LEAVING;
}
/* How many members are there to answer, ourselves included. */
uint32_t poll_population(const struct agent *agent);

#endif
