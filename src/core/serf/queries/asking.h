/* SPDX-License-Identifier: MIT
 *
 * Tracks this node's own queries and their replies. The state is part of struct queries.
 */
#ifndef HEARSAY_SERF_ASKING_H
#define HEARSAY_SERF_ASKING_H

#include "core/serf/queries/queries.h"

/* Prepares a query of ours, without sending it: *query gets its time, number, place and timeout; its name, payload and filters point
 * into the question and room.
 * *ticket names it from now on. HEARSAY_ERR_TOO_LARGE and others: nothing was begun. */
hearsay_err asking_begin(struct queries *q, struct turn *turn, const struct membership *b, enum query_kind kind,
                         const struct hearsay_question *question, struct buffer *room, struct serf_query *query, uint32_t *ticket);
bool asking_is_open(const struct queries *q, enum query_kind kind);
/* An ack or an answer came. */
void asking_on_response(struct queries *q, struct turn *turn, const struct members *m, const struct serf_response *response);
/* Reminds the members that owe a reply, or ends the query if its time is over. */
void asking_on_timer(struct queries *q, const struct history *notices, const struct membership *b, struct turn *turn, uint32_t ticket);
/* Queries about keys no longer wait for a member that has failed or left. They still count it as missing. */
void asking_on_member_gone(struct queries *q, struct turn *turn, const struct members *m);

enum queries_rival { QUERIES_RIVAL_NEW, QUERIES_RIVAL_ANSWERS, QUERIES_RIVAL_LISTED };

/* Evidence for the query that decides about our name. */
void asking_note_rival(struct queries *q, enum queries_rival evidence);
void asking_deinit(struct queries *q, const struct hearsay_allocator *memory);

#endif
