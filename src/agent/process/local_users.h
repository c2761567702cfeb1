/* SPDX-License-Identifier: MIT
 *
 * RPC and the other users of this host. With a token, the agent tells its own scripts which file holds it, so that their commands work
 * without a flag (cli/base/credential.h). Without one, agent/access/caller.h decides what a user may do.
 */
#ifndef HEARSAY_AGENT_PROCESS_LOCAL_USERS_H
#define HEARSAY_AGENT_PROCESS_LOCAL_USERS_H

#include "agent/agent.h"

struct local_users {
    struct agent *agent;
    struct hearsay_address rpc;
};

/* Call it before the first script starts. rpc is the address that the agent listens on. */
void local_users_open(struct local_users *users, struct agent *agent, const struct hearsay_address *rpc);

#endif
