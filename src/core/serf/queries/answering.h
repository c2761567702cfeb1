/* SPDX-License-Identifier: MIT
 *
 * Replies to the queries that this node hears. The state is part of struct queries.
 */
#ifndef HEARSAY_SERF_ANSWERING_H
#define HEARSAY_SERF_ANSWERING_H

#include "core/serf/queries/queries.h"

/* Keeps a query that the host may answer, if necessary in the place of another; 0 when memory is out. */
uint64_t answering_keep(struct queries *q, struct turn *turn, const struct serf_query *query);
/* Gives the time, id and address of a kept query. False if it is unknown, or if no member has asked it from its own address. */
bool answering_find(const struct queries *q, const struct members *m, uint64_t handle, struct serf_query *query);
/* Notes that a kept query has got this answer. */
void answering_note_sent(struct queries *q, struct turn *turn, uint64_t handle, struct hearsay_bytes payload);
/* The host's answer. */
hearsay_err answering_respond(struct queries *q, const struct membership *b, struct turn *turn, uint64_t handle,
                              struct hearsay_bytes payload);
/* Sends an ack (flags SERF_QUERY_ACK) or an answer; what we ask ourselves is heard at once. False when it is larger than allowed. */
bool answering_send(struct queries *q, const struct membership *b, struct turn *turn, const struct serf_query *query, uint32_t flags,
                    struct hearsay_bytes payload);
/* Passes an answer on to the member it is for. Relays to strangers are dropped: nobody is to be flooded through us. */
void answering_relay(const struct membership *b, struct turn *turn, const struct serf_relay *relay);
/* The member in this slot lacks our reply to its query. Sends the reply again, if we have given one. If the query needs a fresh
 * answer instead, it fills in *query and returns its handle. Otherwise it returns 0. */
uint64_t answering_on_reminder(struct queries *q, const struct membership *b, struct turn *turn, uint32_t slot,
                               const struct repair_reminder *reminder, struct serf_query *query);
/* Has this input caused so many answers that further queries must count as not heard? */
bool answering_has_sent_enough(struct turn *turn);
void answering_deinit(struct queries *q, const struct hearsay_allocator *memory);

/* The commands of the diagnosis take an acknowledgement without an answer for Serf's, and stop waiting for that member. So our answer is
 * the only acknowledgement of their queries, which also halves the burst. A node without an answer acknowledges at the first reminder. */
bool answering_acks_by_answer(const struct turn *turn, const struct serf_query *query);

#endif
