/* SPDX-License-Identifier: MIT
 *
 * The requests kv-watch and service-watch. A session takes from its watches only as much as its connection takes from it.
 */
#ifndef HEARSAY_AGENT_RPC_WATCHING_H
#define HEARSAY_AGENT_RPC_WATCHING_H

#include "agent/rpc/session.h"

struct session_watch {
    struct session_watch *next;
    uint64_t seq;
    struct watch watch;
};

void watching_open(struct agent *agent);
/* {Prefix, After} */
bool watching_keys(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* As service-list, and anew after each change. */
bool watching_services(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* Appends news, as much as is written at once. */
void watching_tell(struct session *session);
/* The same for all sessions. part is the agent. */
void watching_tell_all(void *part);
void watching_stop(struct session *session, uint64_t seq);

#endif
