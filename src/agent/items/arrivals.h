/* SPDX-License-Identifier: MIT
 *
 * What the agent does when an item arrives: it asks the judges, runs the handlers, and writes the log and the event log.
 */
#ifndef HEARSAY_AGENT_ITEMS_ARRIVALS_H
#define HEARSAY_AGENT_ITEMS_ARRIVALS_H

#include "agent/agent.h"

void arrivals_open(struct agent *agent, struct handlers *handlers);

#endif
