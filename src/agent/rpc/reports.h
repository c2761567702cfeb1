/* SPDX-License-Identifier: MIT
 *
 * RPC requests for what members report: their documents, their problems, and when they heard an event.
 */
#ifndef HEARSAY_AGENT_REPORTS_H
#define HEARSAY_AGENT_REPORTS_H

#include "agent/rpc/session.h"

/* "document" {Node, Name} answers {Content}. Without Node it is this agent's. */
bool reports_document(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* "documents" {Name} answers {Documents: [{Node, Content, Error}]}, of all living members. */
bool reports_documents(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* "problems" {Fresh} answers at once with {Content}: the JSON of GET /v1/problems?all. Fresh begins a new round. */
bool reports_problems(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* "spread" {Name, LTime, Items} */
bool reports_spread(struct session *session, uint64_t seq, struct hearsay_bytes body);

#endif
