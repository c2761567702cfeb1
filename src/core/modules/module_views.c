/* SPDX-License-Identifier: MIT
 *
 * The views of turn/hub_view.h and turn/store_view.h that look into a module.
 */
#include "core/hubs/hub_report.h"
#include "core/lifecycle/seed_report.h"
#include "core/modules/module_state.h"
#include "core/turn/store_view.h"

struct hub_view views_hubs(const struct hearsay_node *node)
{
    return hub_report_view(&modules_of(node)->hubs, &node->turn);
}

bool views_is_behind_hubs(const struct hearsay_node *node, const struct hearsay_address *address)
{
    return segments_is_apart(&modules_of(node)->hubs, address);
}

bool views_hub_reaches(const struct hearsay_node *node, const struct hearsay_member *member)
{
    return hub_report_reaches(&modules_of(node)->hubs, &node->turn, member);
}

uint64_t views_last_attachment(const struct hearsay_node *node)
{
    return modules_of(node)->hubs.attachments;
}

struct hub_attachment views_next_attachment(const struct hearsay_node *node, uint64_t after)
{
    return hub_report_next_attachment(&modules_of(node)->hubs, after);
}

uint32_t views_attached_members(const struct hearsay_node *node)
{
    return hub_report_attached_members(&modules_of(node)->hubs);
}

bool views_store_peer_keeps_up(const struct hearsay_node *node, size_t position)
{
    return standing_keeps_up_with(&modules_of(node)->replication.store->standing, &node->turn, (uint32_t)position - 1);
}

const char *views_lost_source(const struct hearsay_node *node, bool *is_visitor)
{
    return standing_lost_source(&modules_of(node)->replication.store->standing, &node->turn, is_visitor);
}

const struct seed_facts *views_awaited_seeds(const struct hearsay_node *node)
{
    const struct standing *standing = &modules_of(node)->replication.store->standing;
    return standing->seeds.unheard > 0 && standing_awaits_seeds(standing, &node->turn) ? &standing->seeds : NULL;
}

struct unheard_seeds views_print_unheard_seeds(const struct hearsay_node *node, struct printer *p)
{
    return seed_report_unheard(&node->rounds, rounds_configured_list(&node->rounds), p);
}

const char *views_waiting_member(const struct hearsay_node *node)
{
    return standing_waits_with(&modules_of(node)->replication.store->standing, &node->turn);
}

uint64_t views_store_refusals(const struct hearsay_node *node)
{
    return modules_of(node)->replica->room.refusals;
}

bool views_store_is_full(const struct hearsay_node *node)
{
    return room_refuses_writes(&modules_of(node)->replica->room, &node->turn);
}

uint64_t views_batch_at_disk(const struct hearsay_node *node)
{
    return modules_of(node)->replica->batches.is_out ? modules_of(node)->replica->batches.batch : 0;
}

int64_t views_disputed_clock_ms(const struct hearsay_node *node, const char *name)
{
    return hlc_disputed_ms(&modules_of(node)->replica->hlc, hearsay_store_origin(node, name));
}
