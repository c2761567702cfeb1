/* SPDX-License-Identifier: MIT
 *
 * Reads the configuration again and tells the parts.
 */
#ifndef HEARSAY_AGENT_RELOAD_H
#define HEARSAY_AGENT_RELOAD_H

#include "agent/agent.h"

/* flags: as they were given at the start. */
void reload_now(struct agent *agent, const struct config *flags);

#endif
