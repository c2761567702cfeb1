/* SPDX-License-Identifier: MIT
 *
 * The answer of a query handler such as `hearsay leave && echo retired`. When that command returns, the agent must be gone, because the
 * script may overwrite the program or start a new agent next. So a shell waits for the script in the agent's place. It then runs
 * `hearsay agent --late-answer`, which sends what the script has printed.
 */
#ifndef HEARSAY_AGENT_PROCESS_LATE_ANSWER_H
#define HEARSAY_AGENT_PROCESS_LATE_ANSWER_H

#include "agent/agent.h"
#include "agent/handlers/handlers.h"

#define LATE_ANSWER_FLAG "--late-answer"

/* Before the agent stops: starts that shell if the script that has asked for the leave handles a query and has printed nothing. */
void late_answer_begin(const struct agent *agent, const struct handlers *handlers);
/* What the shell runs. Returns the exit code. */
int late_answer_main(void);

#endif
