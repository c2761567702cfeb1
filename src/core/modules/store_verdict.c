/* SPDX-License-Identifier: MIT
 *
 * Says whether the store is complete. The replication judges its entries, and this adds what the node's life cycle knows.
 */
#include "core/modules/module_state.h"

enum hearsay_completeness hearsay_store_completeness(const struct hearsay_node *node)
{
    enum phase phase = node->lifecycle.phase;
    if (modules_of(node)->replica == NULL) {
        return HEARSAY_STORE_COMPLETE;
    }
    if (phase_check(phase, HEARSAY_ACTION_ROUTE) != HEARSAY_OK || hearsay_missing_members(node, NULL) > 0) {
        return HEARSAY_STORE_LACKING;
    }

    /* A node that is still joining must not claim that a key is absent, so its store never counts as complete. That also holds if another
     * newcomer has found it before its own seeds have answered. */
    const struct standing *standing = &modules_of(node)->replication.store->standing;
    enum hearsay_completeness verdict = standing_judge(standing, &node->turn);
    bool awaits_seeds = rounds_await_first_answer(&node->rounds) && standing_is_newcomer(standing, &node->turn);
    bool may_deny = phase_check(phase, HEARSAY_ACTION_DENY) == HEARSAY_OK && !awaits_seeds;
    return may_deny || verdict == HEARSAY_STORE_LACKING ? verdict : HEARSAY_STORE_CHECKING;
}
