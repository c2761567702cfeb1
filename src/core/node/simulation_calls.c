/* SPDX-License-Identifier: MIT
 *
 * The public call of hearsay/simulation.h.
 */
#include "core/node/node.h"
#include "core/streams/schedule.h"

#include <hearsay/simulation.h>

hearsay_err hearsay_copy_members(struct hearsay_node *node, uint64_t now, const struct hearsay_node *from)
{
    struct members *m = &node->membership.members;
    if (from == NULL || from->pool != node->pool) {
        return HEARSAY_ERR_OPTION;
    }
    struct turn *turn = node_begin(node, now);
    bool is_done = members_copy(m, turn, &from->membership.members);
    watch_on_change(&node->detector.watch, turn, m->used - 1, MEMBERS_JOINED, &(struct hearsay_cause){0});
    schedule_anew(&node->streams, turn);
    node_end(node);
    return is_done ? HEARSAY_OK : HEARSAY_ERR_NO_MEMORY;
}
