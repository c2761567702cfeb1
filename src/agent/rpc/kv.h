/* SPDX-License-Identifier: MIT
 *
 * RPC requests of the shared store: hearsay's own kv-put, kv-delete, kv-get, kv-list, kv-status, kv-repair, kv-tune. Puts of one
 * session may be under way together; each answer carries the number of its request. Keys and values are any bytes.
 */
#ifndef HEARSAY_AGENT_KV_H
#define HEARSAY_AGENT_KV_H

#include "agent/rpc/session.h"

bool kv_put(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool kv_delete(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool kv_get(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool kv_list(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool kv_status(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool kv_repair(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool kv_tune(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* {Name, Payload}: an event of up to 1 MiB for all hearsay agents. Answers {Hearsay, Alive}: of so many members alive, so many are known to hear. */
bool kv_event_large(struct session *session, uint64_t seq, struct hearsay_bytes body);

#endif
