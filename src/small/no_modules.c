/* SPDX-License-Identifier: MIT
 *
 * node/modules.h for the small core, which has membership, events and queries. A program that calls anything else fails to link.
 */
#include "core/node/node.h"

size_t modules_node_size(void)
{
    return sizeof(struct hearsay_node);
}

const char *modules_missing_option(const struct hearsay_options *options)
{
    return options->store ? "store" : options->items ? "items" : NULL;
}

void modules_on_part(struct hearsay_node *node, const struct arrival *arrival, const struct part *part)
{
    (void)arrival, (void)part;
    node->counters.drop_unknown_type++;
}

hearsay_err modules_restore_large_event(struct hearsay_node *node, const struct serf_user_event *event, const struct serf_stamp *stamp)
{
    (void)node, (void)event, (void)stamp;
    return HEARSAY_ERR_OPTION;
}

bool hearsay_next_output(struct hearsay_node *node, struct hearsay_output *output)
{
    return node_next_output(node, output);
}

/* ---- nothing to do ---- */

bool module_life_create(struct hearsay_node *node, const struct hearsay_options *options) { (void)node, (void)options; return true; }
bool module_life_start(struct hearsay_node *node) { (void)node; return true; }
void module_life_destroy(struct hearsay_node *node) { (void)node; }
void modules_on_timer(struct hearsay_node *node, struct timer *timer) { (void)node, (void)timer; }
void modules_on_large_ids(struct hearsay_node *node, uint32_t slot, struct hearsay_bytes ids) { (void)node, (void)slot, (void)ids; }
void modules_on_wall_clock(struct hearsay_node *node, uint64_t unix_ms) { (void)node, (void)unix_ms; }
void modules_on_resumed(struct hearsay_node *node, uint64_t suspended_ms) { (void)node, (void)suspended_ms; }
void modules_before_member(struct hearsay_node *node, uint32_t slot, enum member_change change) { (void)node, (void)slot, (void)change; }
void modules_after_member(struct hearsay_node *node, uint32_t slot, enum member_change change, const struct hearsay_cause *cause)
{
    (void)node, (void)slot, (void)change, (void)cause;
}
void modules_on_able(struct hearsay_node *node, uint32_t slot, uint32_t abilities, uint32_t fresh)
{
    (void)node, (void)slot, (void)abilities, (void)fresh;
}
void modules_on_drop(struct hearsay_node *node, uint32_t slot) { (void)node, (void)slot; }
void modules_on_waking(struct hearsay_node *node) { (void)node; }
void modules_on_name_regained(struct hearsay_node *node) { (void)node; }
bool modules_hold_data(const struct hearsay_node *node) { (void)node; return false; }
bool modules_have_only_loaded(const struct hearsay_node *node) { (void)node; return false; }
bool modules_delay_leave(struct hearsay_node *node) { (void)node; return false; }
bool modules_use_hubs(const struct hearsay_node *node) { (void)node; return false; }
void modules_before_readiness(struct hearsay_node *node) { (void)node; }
const char *modules_why_unready(const struct hearsay_node *node) { (void)node; return NULL; }
void modules_after_readiness(struct hearsay_node *node, bool is_ready) { (void)node, (void)is_ready; }
