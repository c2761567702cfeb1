/* SPDX-License-Identifier: MIT
 *
 * See ops.h: reads just after a restart. Start scripts read at that very moment, and keep the result. The limit counts from the start, so a
 * host that returns without its cluster soon serves its disk.
 */
#include "agent/ops/ops.h"

#define HOLD_MOST_MS 5000

static bool is_about_to_learn(const struct agent *agent)
{
    return agent_ago_ms(agent, agent->started_at) < HOLD_MOST_MS && hearsay_store_completeness(agent->node) != HEARSAY_STORE_COMPLETE;
}

static void release_if_due(void *part)
{
    struct agent *agent = part;
    if (is_about_to_learn(agent)) {
        agent_later(agent, HELD_READS_POLL_MS, release_if_due, agent);
        return;
    }

    agent->holds_reads = false;
    op_finish_all(agent, OP_AWAITS_STORE, OP_SUCCESS(NULL));
    agent_notify(agent, AGENT_GAP_CHANGED);
}

void ops_hold_first_reads(void *part)
{
    struct agent *agent = part;
    agent->holds_reads = agent->store.path != NULL && agent_store_stats(agent).entries > 0 && is_about_to_learn(agent);
    if (agent->holds_reads) {
        agent_later(agent, HELD_READS_POLL_MS, release_if_due, agent);
    }
}
