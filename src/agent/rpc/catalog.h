/* SPDX-License-Identifier: MIT
 *
 * RPC requests about services, hearsay's own: service-register, -deregister, -maint and -report change those of this agent (registry.h);
 * service-list shows those of all nodes, from the library's catalog; service-checks what is known here only. What is shown is
 * JSON, the same that HTTP gives.
 */
#ifndef HEARSAY_AGENT_CATALOG_H
#define HEARSAY_AGENT_CATALOG_H

#include "agent/rpc/session.h"

/* {Definition, More}: a JSON object. With More the answer does not wait for the disk; that of the next request without it does. */
bool catalog_register(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* {ID} */
bool catalog_deregister(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* {Node} -> {Removed} */
bool catalog_prune(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* {ID, Reason, Off} */
bool catalog_maint(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* {ID, Check, State, Output}: a heartbeat */
bool catalog_report(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* {Name, Tag, Node, Healthy, Unhealthy} -> {Services}; without Name, Node and Unhealthy: which names there are. */
bool catalog_list(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* -> {Services} */
bool catalog_checks(struct session *session, uint64_t seq, struct hearsay_bytes body);

/* What service-watch shares with service-list. */
bool catalog_read_query(struct hearsay_bytes body, struct catalog_query *query);
void catalog_show(struct session *session, uint64_t seq, const struct catalog_query *query);

#endif
