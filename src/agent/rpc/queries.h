/* SPDX-License-Identifier: MIT
 *
 * Queries through RPC: those of a client, with a record for every ack and answer; and those of others, which clients that stream them may
 * answer. Queries are numbered per connection, as Serf does.
 */
#ifndef HEARSAY_AGENT_QUERIES_H
#define HEARSAY_AGENT_QUERIES_H

#include "agent/rpc/session.h"

/* The commands query and respond, as requests.h wants them. */
bool session_query(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool session_respond(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* The number under which this client may answer a query. */
uint64_t session_offer(struct session *session, const struct hearsay_event *event);
/* The session ends. */
void session_forget_offers(struct session *session);

#endif
