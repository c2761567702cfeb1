/* SPDX-License-Identifier: MIT
 *
 * Keys of the cluster through RPC: every member is asked to install, use, remove or list, and what each said is summed up as Serf does.
 */
#ifndef HEARSAY_AGENT_KEYS_H
#define HEARSAY_AGENT_KEYS_H

#include "agent/rpc/session.h"

/* The commands, as requests.h wants them. */
bool keys_install(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool keys_use(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool keys_remove(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool keys_list(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* What `hearsay doctor` needs to reach the cluster: addresses, label, and the keys if the client may have them. */
bool keys_seeds(struct session *session, uint64_t seq, struct hearsay_bytes body);

#endif
