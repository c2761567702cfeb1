/* SPDX-License-Identifier: MIT
 *
 * The documents that `hearsay status` and `hearsay debug` collect from members (peers/documents.h).
 */
#ifndef HEARSAY_AGENT_SUPPORT_H
#define HEARSAY_AGENT_SUPPORT_H

#include "agent/agent.h"

void support_offer(struct agent *agent);

#endif
