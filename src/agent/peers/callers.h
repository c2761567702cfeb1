/* SPDX-License-Identifier: MIT
 *
 * Which of the refused hosts have called this agent? A member with a wrong key or label opens connections, in order to join. A stranger at
 * a member's address only answers ours, or pings its own cluster's lost members; both come from the gossip port. The diagnosis needs that
 * difference (src/common/explain/incident_addresses.c). Like the list of problems, these hosts exist once in the process.
 */
#ifndef HEARSAY_AGENT_CALLERS_H
#define HEARSAY_AGENT_CALLERS_H

#include "agent/agent.h"

void callers_open(struct agent *agent);
/* Appends the addresses of members from which refused traffic came, but no call,, as items of a JSON list. */
void callers_list_passive(const struct agent *agent, struct text *items);
/* Appends the members that have left and whose hosts are refused. State syncs soon omit them, so doctor cannot learn of them there. */
void callers_list_leavers(const struct agent *agent, struct text *items);

#endif
