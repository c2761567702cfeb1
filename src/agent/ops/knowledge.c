/* SPDX-License-Identifier: MIT
 *
 * See ops.h: the one rule that says whether the agent knows enough to deny a member, a key or a service. Readiness follows it.
 */
#include "agent/ops/ops.h"

#include <hearsay/cluster.h>

const char *ops_disk_fault(const struct agent *agent)
{
    struct hearsay_store_stats stats = agent_store_stats(agent);
    if (!stats.is_on || !stats.is_disk_failing) {
        return NULL;
    }
    return agent->store.fault[0] == '\0' ? "cannot write the store" : agent->store.fault;
}

const char *ops_gap(const struct agent *agent, enum ops_need need)
{
    if (need >= NEED_MEMBERS && hearsay_get_cluster(agent->node).evicted_by != NULL) {
        return "this agent was evicted";
    }
    if (need >= NEED_SERVICES && hearsay_missing_members(agent->node, NULL) > 0) {
        return "fewer members are here than min_members";
    }
    enum hearsay_completeness store = need >= NEED_SERVICES ? hearsay_store_completeness(agent->node) : HEARSAY_STORE_COMPLETE;
    if (store == HEARSAY_STORE_LACKING && (need >= NEED_MOST_ENTRIES || ops_disk_fault(agent) == NULL)) {
        return "the store lacks entries that others have";
    }
    if (need >= NEED_MEMBERS && (agent->is_seeking || agent->is_rejoining)) {
        return "this agent has met no other member yet";
    }
    if (store == HEARSAY_STORE_CHECKING) {
        return "the store is still being compared with the others";
    }
    if (store == HEARSAY_STORE_BEHIND && need == NEED_ALL_ENTRIES) {
        return "the store lacks entries that repair is bringing";
    }
    return NULL;
}

bool ops_gap_is_brief(const struct agent *agent)
{
    return ops_gap(agent, NEED_ALL_ENTRIES) != NULL && hearsay_store_completeness(agent->node) != HEARSAY_STORE_LACKING;
}

struct op_result ops_check_store(const struct agent *agent, enum ops_need need)
{
    if (!agent_store_stats(agent).is_on) {
        return OP_ERROR(OP_STORE_OFF,
                        "the store of this agent is off: start it with --store (package: \"store\": true in /etc/hearsay/settings.json)");
    }
    const char *gap = ops_gap(agent, need);
    return gap == NULL ? OP_SUCCESS(NULL) : OP_ERROR(OP_NOT_KNOWN_YET, gap);
}
