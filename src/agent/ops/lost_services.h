/* SPDX-License-Identifier: MIT
 *
 * The problem service-down ends when the last instance is removed, which is just when the outage becomes permanent. So the agent remembers
 * the services that were down, and reports one that has vanished while clients still ask for it. Both signs are needed: jobs vanish on
 * purpose, and balancers ask for retired or mistyped names for ever. Like the failures that it feeds, it exists once in the process.
 */
#ifndef HEARSAY_AGENT_OPS_LOST_SERVICES_H
#define HEARSAY_AGENT_OPS_LOST_SERVICES_H

#include "agent/agent.h"

/* For AGENT_CHECK. part is the agent. */
void lost_services_check(void *part);
/* A client has asked for the instances of this service. */
void lost_services_on_lookup(const struct agent *agent, struct hearsay_bytes name);
/* A client that watches a service asks only once, and then waits. So each API that has watches calls this at every AGENT_CHECK. */
void lost_services_find_watchers(const struct agent *agent, bool (*is_watched)(void *part, const char *name), void *part);

#endif
