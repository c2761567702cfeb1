/* SPDX-License-Identifier: MIT
 *
 * The views of turn/hub_view.h and turn/store_view.h that look into a module.
 */
#include "core/lifecycle/seed_report.h"
#include "core/modules/module_state.h"
#include "core/streams/conversations.h"
#include "core/turn/hub_view.h"
#include "core/turn/store_view.h"

bool views_is_behind_hubs(const struct hearsay_node *node, const struct hearsay_address *address)
{
    return segments_is_apart(&modules_of(node)->hubs, address);
}

uint64_t views_last_attachment(const struct hearsay_node *node)
{
    return modules_of(node)->hubs.attachments;
}

struct hub_view views_hubs(const struct hearsay_node *node)
{
    const struct hubs *h = &modules_of(node)->hubs;
    const struct turn *turn = &node->turn;
    const struct uplink *line = uplinks_attached(h);
    return (struct hub_view){.is_on = h->is_on,
                             .can_serve =
                                 features_repair(turn->options) && envelope_encrypts(turn->envelope) && turn->envelope->verify_incoming,
                             .has_key = turn->envelope->key_count > 0,
                             .is_hub = h->is_hub,
                             .has_line = line != NULL && uplink_works(line, turn)};
}

bool views_hub_reaches(const struct hearsay_node *node, const struct hearsay_member *member)
{
    const struct hubs *h = &modules_of(node)->hubs;
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX && u->hub != NULL; u++) {
        if (bytes_equal(pool_name(u->hub), bytes_of_string(member->name))) {
            return uplink_works(u, &node->turn);
        }
    }
    return directory_find(&h->routes, &member->address) != NULL;
}

static void keep_earlier_attachment(const struct hubs *h, struct hub_attachment *next, struct hub_attachment other, uint32_t stream)
{
    const struct conversation *c = next->number == 0 || other.number < next->number ? conversation_find(h->streams, stream) : NULL;
    if (c != NULL) {
        *next = other;
        next->address = address_normal(other.is_uplink ? &c->address : &c->first_address);
    }
}

struct hub_attachment views_next_attachment(const struct hearsay_node *node, uint64_t after)
{
    const struct hubs *h = &modules_of(node)->hubs;
    struct hub_attachment next = {0};
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX; u++) {
        if (u->connection.stream != 0 && u->connection.attachment > after) {
            keep_earlier_attachment(h, &next, (struct hub_attachment){u->connection.attachment, u->hub->name, .is_uplink = true},
                                    u->connection.stream);
        }
    }

    for (uint32_t i = 0; i < h->lines.capacity; i++) {
        const struct line *line = h->lines.cells[i].object;
        if (line != NULL && line->attachment > after) {
            keep_earlier_attachment(h, &next, (struct hub_attachment){line->attachment, .name = line->caller.name}, h->lines.cells[i].id);
        }
    }
    return next;
}

/* It counts routes, because a member that has dialled again may leave a dead line behind. */
uint32_t views_attached_members(const struct hearsay_node *node)
{
    const struct hubs *h = &modules_of(node)->hubs;
    uint32_t count = 0;
    for (uint32_t i = 0; i < h->routes.count; i++) {
        const struct line *line = id_map_find(&h->lines, h->routes.at[i].stream);
        count += line != NULL && !line->is_from_hub;
    }
    return count;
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
