/* SPDX-License-Identifier: MIT
 *
 * What nodes ask each other: routes each new query to whom it concerns (the host, the keyring, the list of members), and asks
 * for the host. serf/queries.h has the rest.
 */
#ifndef HEARSAY_SERF_QUERY_ROUTES_H
#define HEARSAY_SERF_QUERY_ROUTES_H

#include "core/serf/user_state.h"

/* Is this the name of one of Serf's own queries? */
bool query_routes_is_internal(struct hearsay_bytes name);
/* Asks all members, this one included. */
hearsay_err query_routes_ask(struct serf *s, struct membership *b, struct turn *turn, enum query_kind kind,
                             const struct hearsay_question *question, uint32_t *ticket);
/* True when the query is new and wants to be told on. */
bool query_routes_receive(struct serf *s, struct membership *b, struct turn *turn, const struct serf_query *query);
/* Somebody else claims our name: asks everybody whose it is, unless that is being asked already. */
void query_routes_on_conflict(struct serf *s, struct membership *b, struct turn *turn);
/* Passes a query on. message begins with MESSAGE_USER; from: NULL = it is ours. */
void query_routes_tell(struct serf *s, struct turn *turn, const struct serf_query *query, struct hearsay_bytes message,
                       const struct hearsay_address *from);

#endif
