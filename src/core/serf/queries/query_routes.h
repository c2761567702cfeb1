/* SPDX-License-Identifier: MIT
 *
 * Routes each new query to the part that answers it: the host, the keyring or the member list. It also starts this node's own queries.
 * serf/queries/queries.h tracks them and their responses.
 */
#ifndef HEARSAY_SERF_QUERY_ROUTES_H
#define HEARSAY_SERF_QUERY_ROUTES_H

#include "core/serf/user_state.h"

/* Asks all members, this one included. */
hearsay_err query_routes_ask(struct serf *s, struct membership *b, struct turn *turn, enum query_kind kind,
                             const struct hearsay_question *question, uint32_t *ticket);
/* Handles a query. Returns true if it is new and should be passed on. */
bool query_routes_receive(struct serf *s, struct membership *b, struct turn *turn, const struct serf_query *query);
/* The member in this slot lacks our reply to its query. */
void query_routes_on_reminder(struct serf *s, const struct membership *b, struct turn *turn, uint32_t slot,
                              const struct repair_reminder *reminder);
/* Starts a vote when another node claims our name, unless a vote is running. */
void query_routes_on_conflict(struct serf *s, struct membership *b, struct turn *turn);
/* Passes a query on. message begins with MESSAGE_USER; from: NULL = it is ours. */
void query_routes_tell(struct serf *s, struct turn *turn, const struct serf_query *query, struct hearsay_bytes message,
                       const struct hearsay_address *from);

#endif
