/* SPDX-License-Identifier: MIT
 *
 * What a client may do at an API that has no token, in RPC and HTTP alike. Root and the agent's own user can read the agent's files anyway,
 * so they may do everything. Those of trusted_users may do everything but use the keys. All others, and clients that the kernel cannot
 * name, may only observe the cluster, like a scoped token without rights.
 */
#ifndef HEARSAY_AGENT_CALLER_H
#define HEARSAY_AGENT_CALLER_H

#include "agent/access/peer.h"
#include "agent/config/config.h"

#define CALLER_REASON_SIZE 256

bool caller_is_owner(struct peer *peer);
/* May it do more than observe? config may be NULL. */
bool caller_is_trusted(const struct config *config, struct peer *peer);

/* These say why one of the above was false, and name the remedy. `token` is the setting that gives this API a token. They return reason. */
const char *caller_explain_distrust(const struct peer *peer, const char *token, char reason[CALLER_REASON_SIZE]);
const char *caller_explain_keys(const struct peer *peer, char reason[CALLER_REASON_SIZE]);

#endif
