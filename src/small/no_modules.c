/* SPDX-License-Identifier: MIT
 *
 * node/modules.h for the small core, which has membership, events and queries. A program that calls anything else fails to link.
 */
#include "small/stand_ins.h"

size_t modules_node_size(void)
{
    return sizeof(struct hearsay_node);
}

const char *modules_missing_option(const struct hearsay_options *options)
{
    return options->store ? "store" : options->items ? "items" : nullptr;
}

bool module_life_create(struct hearsay_node *node, const struct hearsay_options *)
{
    node->turn.is_small = true;
    stand_ins_refuse_messages(node);
    return true;
}

void modules_on_part(struct hearsay_node *node, const struct arrival *, const struct part *)
{
    node->counters.drop_unknown_type++;
}

hearsay_err modules_restore_large_event(struct hearsay_node *, const struct serf_user_event *, const struct serf_stamp *)
{
    return HEARSAY_ERR_OPTION;
}

bool hearsay_next_output(struct hearsay_node *node, struct hearsay_output *output)
{
    while (node_next_output(node, output)) {
        if (output->type != HEARSAY_NOTIFY || !stand_ins_take_query(node, &output->event)) {
            return true;
        }
    }
    return false;
}

/* ---- nothing to do ---- */

/* clang-format off */
bool module_life_start(struct hearsay_node *) { return true; }
void module_life_destroy(struct hearsay_node *) {}
void modules_on_timer(struct hearsay_node *, struct timer *) {}
void modules_on_large_ids(struct hearsay_node *, uint32_t, struct hearsay_bytes) {}
void modules_on_wall_clock(struct hearsay_node *, uint64_t) {}
void modules_on_resumed(struct hearsay_node *, uint64_t) {}
void modules_before_member(struct hearsay_node *, uint32_t, enum member_change) {}
void modules_after_member(struct hearsay_node *, uint32_t, enum member_change, const struct hearsay_cause *) {}
void modules_on_able(struct hearsay_node *, uint32_t, uint32_t, uint32_t) {}
void modules_on_drop(struct hearsay_node *, uint32_t) {}
void modules_on_waking(struct hearsay_node *) {}
void modules_on_name_regained(struct hearsay_node *) {}
bool modules_hold_data(const struct hearsay_node *) { return false; }
bool modules_have_only_loaded(const struct hearsay_node *) { return false; }
bool modules_delay_leave(struct hearsay_node *) { return false; }
bool modules_use_hubs(const struct hearsay_node *) { return false; }
void modules_before_readiness(struct hearsay_node *) {}
const char *modules_why_unready(const struct hearsay_node *) { return nullptr; }
void modules_after_readiness(struct hearsay_node *, bool) {}
/* clang-format on */
