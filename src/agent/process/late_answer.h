/* SPDX-License-Identifier: MIT
 *
 * The answer of a query handler such as `hearsay leave && echo retired`. That command must not return before the agent has closed its ports
 * and files, because the script may start a new agent next. So the process stays a little longer, with nothing but its node in memory,
 * and sends what the script prints.
 */
#ifndef HEARSAY_AGENT_PROCESS_LATE_ANSWER_H
#define HEARSAY_AGENT_PROCESS_LATE_ANSWER_H

#include "agent/agent.h"
#include "agent/handlers/handlers.h"

struct late_answer {
    struct agent *agent;   /* NULL = no answer is awaited */
    struct script *script; /* NULL once it has ended */
    uint64_t query;
    uint64_t node_at, began_ms; /* one moment, on the clocks of node and loop */
    struct text output;
    uv_timer_t limit;
    bool is_waiting;
};

/* Before the agent stops: takes over the script that has asked for the leave, if it handles a query and has printed nothing. */
void late_answer_begin(struct late_answer *late, struct agent *agent, struct handlers *handlers);
/* After the leave is answered: runs the loop until that script ends, or until until_ms on the loop's clock, and sends its output. */
void late_answer_send(struct late_answer *late, uint64_t until_ms);

#endif
