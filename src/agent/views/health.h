/* SPDX-License-Identifier: MIT
 *
 * Keeps the list of problems (log/problems.h) up to date, and shows it: as lines of the event log, as a document and as readiness. The
 * rules here need the agent; those that need only the node are in src/core/problems.
 */
#ifndef HEARSAY_AGENT_HEALTH_H
#define HEARSAY_AGENT_HEALTH_H

#include "agent/agent.h"

void health_open(struct agent *agent);
/* Applies the rules now, so that a reader sees no stale entry. */
void health_check(struct agent *agent);
/* Appends why this agent is not ready, if it is not. */
bool health_is_ready(struct agent *agent, struct text *why);
/* Appends the JSON of GET /v1/problems. */
void health_json(struct agent *agent, struct text *out);

#endif
