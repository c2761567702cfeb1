/* SPDX-License-Identifier: MIT
 *
 * The one order in which the agent ends, for a restart, a leave or a failure:
 *  1. It becomes unready. The node still answers, and a leave runs alongside the next two steps.
 *  2. Waiting handlers run and scripts finish, for up to 10 s.
 *  3. Scripts that still run get SIGTERM, and 2 s for their traps.
 *  4. AGENT_STOPPING: the parts save and close, and the node last.
 */
#ifndef HEARSAY_AGENT_PROCESS_ENDING_H
#define HEARSAY_AGENT_PROCESS_ENDING_H

#include "agent/delivery/dispatch.h"

struct ending {
    struct agent *agent;
    struct dispatch *dispatch;
    uint64_t leave_limit_ms; /* the longest that a leave may take */
    uint64_t not_before_ms;  /* on the loop's clock */
};

/* Call it after all parts have subscribed, since they still need the node. */
void ending_open(struct ending *e);

#endif
