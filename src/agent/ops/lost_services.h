/* SPDX-License-Identifier: MIT
 *
 * The problem service-down ends when the last instance is removed, which is just when the outage becomes permanent. So the agent remembers
 * the services that were down or have vanished, and reports one that has vanished while clients still ask for it. Both signs are needed:
 * jobs vanish on purpose, and balancers ask for mistyped names for ever. If it was down first, that is the problem clients-failing.
 * Otherwise it is only the note service-vanished, because hosts that are shut down by mistake look like a service that is retired.
 * Like the failures that it feeds, it exists once in the process.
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
/* Appends the notes to items, for the field "vanished_services". items may be NULL. Returns a number that changes with them. */
uint64_t lost_services_list(const struct agent *agent, struct text *items);
/* The next service that has vanished while clients ask for it, whether or not it was down first; or nullptr. Start with *position = 0. */
const char *lost_services_next_missed(const struct agent *agent, size_t *position);

#endif
