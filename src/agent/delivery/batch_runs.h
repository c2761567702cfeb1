/* SPDX-License-Identifier: MIT
 *
 * A host's side of `hearsay query --batch`: it runs the handlers once for each run of the command, and keeps the result for repeated
 * questions. common/rpc/batch_wire.h describes the exchange.
 */
#ifndef HEARSAY_AGENT_BATCH_RUNS_H
#define HEARSAY_AGENT_BATCH_RUNS_H

#include "agent/agent.h"

#define BATCH_RUNS_MAX 64 /* a further one displaces the oldest that is over */

struct batch_runs {
    struct agent *agent;
    struct handlers *handlers;
    struct batch_run *at[BATCH_RUNS_MAX]; /* the oldest first */
    size_t count;
    uint64_t stamp_offset;   /* from the loop's clock */
    uint64_t knows_since_ms; /* no run that began later has been forgotten */
};

void batch_runs_open(struct batch_runs *runs, struct agent *agent, struct handlers *handlers);
/* Takes a query of the command, which must reach no listener. False for all other queries. */
bool batch_runs_answer(struct batch_runs *runs, const struct hearsay_event *query);
/* Call it after handlers_close. */
void batch_runs_close(struct batch_runs *runs);

#endif
