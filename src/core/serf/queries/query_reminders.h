/* SPDX-License-Identifier: MIT
 *
 * Reminds the members that owe a reply to a query of ours. A reminder is our position, and the query's id. A member that lacks the query
 * asks for it, as it does for an event. One that has replied does so again. Only asking.c uses this.
 *
 * Differs: Serf sends each reply once.
 */
#ifndef HEARSAY_SERF_QUERY_REMINDERS_H
#define HEARSAY_SERF_QUERY_REMINDERS_H

#include "core/serf/queries/queries.h"

/* A query of ours. */
struct own_query {
    struct timer timer; /* number: the ticket */
    struct own_query *next;
    uint64_t ltime, secret;
    uint32_t id;
    enum query_kind kind;
    uint32_t members, acks, answers, errors, agreeing, refusals;
    uint32_t awaited; /* answers that end a query about keys: fewer than `members` once a silent one is gone */
    uint64_t owed;    /* about keys: the sum of the hashes of all who were counted in `members`, less those of all who have answered */
    uint64_t *seen;   /* hashes, lowest bit: of an ack; 0 = free; open addressing, at most 3/4 full */
    uint32_t seen_capacity;
    uint32_t *silent; /* slots of the members that are meant and owe a reply; NULL until the first round */
    uint32_t silent_count, rounds_left, filters_size;
    uint32_t first_silent, unreminded; /* where in `silent` this round began, and how many members it has yet to look at */
    uint32_t earlier_replies;          /* acks and answers before this round */
    uint64_t until;
    bool wants_acks, wants_answers;
    bool expects_answers; /* this round also reminds members that have acknowledged */
    bool is_internal;     /* its name is reserved for Serf or hearsay */
    bool reminds_all;     /* even members that have shown no abilities when asked */
    uint8_t filters[];
};

/* Has a reply with these flags come from this member? */
typedef bool query_has_reply(const struct own_query *own, const struct identity *member, uint32_t flags);

/* Arms the timer. own has room for the filters of the query. The query is over when the timer fires and rounds_left is 0. */
void query_reminders_begin(struct own_query *own, struct turn *turn, const struct serf_query *query);
/* Sends one round, or as much of it as the budget allows, and arms the timer again. */
void query_reminders_send(struct queries *q, struct own_query *own, query_has_reply *has_reply, const struct history *notices,
                          const struct membership *b, struct turn *turn);

#endif
