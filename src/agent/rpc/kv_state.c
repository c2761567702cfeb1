/* SPDX-License-Identifier: MIT
 *
 * See kv_state.h.
 */
#include "agent/rpc/kv_state.h"

#include "agent/storage/store.h"

struct kv_state kv_state(const struct agent *agent)
{
    struct hearsay_store_stats stats;
    struct kv_state state = {0};
    hearsay_get_store_stats(agent->node, &stats);
    if (!stats.is_on) {
        return state;
    }
    if (stats.is_disk_failing) {
        state.disk_fault = agent->store.disk == NULL ? "cannot write the store" : agent->store.disk->fault;
    }
    if (stats.is_clock_astray) {
        state.clock_fault = "the store refuses writes, because this machine's clock is too far from the others'";
    }
    enum hearsay_completeness completeness = hearsay_store_completeness(agent->node);
    if (completeness == HEARSAY_STORE_LACKING) {
        state.gap = state.lacking = "the store lacks entries that others have";
    } else if (agent->is_seeking) {
        state.gap = state.unchecked = "this agent has met no other member yet";
        state.is_brief = true;
    } else if (completeness == HEARSAY_STORE_CHECKING) {
        state.gap = state.unchecked = "the store is still being compared with the others";
        state.is_brief = true;
    } else if (completeness == HEARSAY_STORE_BEHIND) {
        state.gap = "the store lacks entries that repair is bringing";
        state.is_brief = true;
    }
    return state;
}
