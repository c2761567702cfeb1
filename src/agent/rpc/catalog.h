/* SPDX-License-Identifier: MIT
 *
 * RPC requests about services, hearsay's own: service-register, -deregister, -maint and -report change those of this agent (registry.h);
 * service-list and -watch show those of all nodes, from the library's catalog; service-checks what is known here only. What is shown is
 * JSON, the same that HTTP gives.
 */
#ifndef HEARSAY_AGENT_CATALOG_H
#define HEARSAY_AGENT_CATALOG_H

#include "agent/rpc/session.h"

#include <hearsay/services.h>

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
/* The same; each time anew when something of it changed, beginning with what there is. */
bool catalog_watch(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* -> {Services} */
bool catalog_checks(struct session *session, uint64_t seq, struct hearsay_bytes body);

/* Every event of the node. */
void catalog_event(struct agent *agent, const struct hearsay_event *event);
void catalog_tell_watchers(struct agent *agent);
bool catalog_is_watched(const struct agent *agent);
/* The watch of this request ends; the session ends. */
void catalog_unwatch(struct session *session, uint64_t seq);
void catalog_forget(struct session *session);

/* catalog_json.c */
struct catalog_query {
    struct hearsay_bytes name, tag, node; /* name "": all names */
    bool is_healthy_only, is_unhealthy_only;
};
/* Does it ask for instances, and not for the names? */
bool catalog_wants_instances(const struct catalog_query *query);
/* {"index":…,"services":[…]}; the index grows with every change of what is asked for. */
void catalog_json(const struct agent *agent, const struct catalog_query *query, struct text *out);
/* Changes when that JSON does, apart from its index, distances and order. */
uint64_t catalog_digest(const struct agent *agent, const struct catalog_query *query);
/* The index that catalog_json would show. */
uint64_t catalog_index(const struct agent *agent, struct hearsay_bytes name);

#endif
