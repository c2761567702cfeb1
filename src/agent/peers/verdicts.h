/* SPDX-License-Identifier: MIT
 *
 * The diagnosis of `hearsay why` for HTTP: the agent asks all members for their records, and keeps the verdict for a moment.
 */
#ifndef HEARSAY_AGENT_VERDICTS_H
#define HEARSAY_AGENT_VERDICTS_H

#include "agent/agent.h"

#define VERDICT_WAIT_MS 1500

/* Returns the verdict about this member, or NULL while the cluster is being asked. AGENT_CHANGED follows then. */
const char *verdicts_want(struct agent *agent, const char *name);

#endif
