/* SPDX-License-Identifier: MIT
 *
 * The calls of hearsay/items.h, with which the host spreads large items in pieces. Each checks its arguments and gives src/core/items a
 * turn.
 */
#include "core/items/swarm.h"
#include "core/modules/module_state.h"

hearsay_err hearsay_item_add(struct hearsay_node *node, uint64_t now, const char *id, uint64_t size, const void *stored, size_t stored_size,
                             bool is_withheld)
{
    struct hearsay_bytes bitmap = {stored, stored_size};
    if (bytes_are_missing(bitmap)) {
        return HEARSAY_ERR_NULL;
    }

    struct turn *turn = node_begin(node, now);
    if (size > HEARSAY_ITEM_MAX) {
        return node_end_with(node, turn_too_large(turn, "the item", "HEARSAY_ITEM_MAX", HEARSAY_ITEM_MAX, "bytes"));
    }
    return node_end_with(node, swarm_add(modules_of(node)->swarm, turn, id, (uint32_t)size, bitmap, is_withheld));
}

hearsay_err hearsay_item_accept(struct hearsay_node *node, uint64_t now, const char *id)
{
    return node_end_with(node, swarm_accept(modules_of(node)->swarm, node_begin(node, now), id));
}

hearsay_err hearsay_item_drop(struct hearsay_node *node, uint64_t now, const char *id, enum hearsay_drop why)
{
    return node_end_with(node, swarm_drop(modules_of(node)->swarm, node_begin(node, now), id, why));
}

hearsay_err hearsay_piece_done(struct hearsay_node *node, uint64_t now, uint32_t ticket, bool is_ok, const void *data, size_t size)
{
    struct hearsay_bytes piece = {data, size};
    if (bytes_are_missing(piece)) {
        return HEARSAY_ERR_NULL;
    }

    return node_end_with(node, swarm_piece_done(modules_of(node)->swarm, node_begin(node, now), ticket, is_ok, piece));
}

hearsay_err hearsay_item_fallback(struct hearsay_node *node, uint64_t now, const char *name, const void *data, size_t size)
{
    struct hearsay_bytes item = {data, size};
    if (bytes_are_missing(item)) {
        return HEARSAY_ERR_NULL;
    }
    if (modules_of(node)->swarm == NULL) {
        return HEARSAY_ERR_ITEMS_OFF;
    }

    struct large_events *events = &modules_of(node)->replication.large_events;
    return node_end_with(node, large_events_send_fallback(events, node_begin(node, now), bytes_of_string(name), item));
}

hearsay_err hearsay_item_set_extended(struct hearsay_node *node, uint64_t now, const char *id)
{
    struct inventory_item *item = swarm_find(modules_of(node)->swarm, id);
    (void)node_begin(node, now);

    /* The special id HEARSAY_ITEM_NOTICES names no item. With it, the host says that it takes notices. */
    if (item != NULL) {
        item->is_extended = true;
    } else if (modules_of(node)->swarm != NULL && bytes_equal(bytes_of_string(id), bytes_of_string(HEARSAY_ITEM_NOTICES))) {
        modules_of(node)->swarm->announcer.takes_notices = true;
    } else {
        return node_end_with(node, swarm_why_not_found(modules_of(node)->swarm));
    }
    return node_end_with(node, HEARSAY_OK);
}

hearsay_err hearsay_item_set_clock(struct hearsay_node *node, uint64_t now, uint64_t unix_ms)
{
    const struct turn *turn = node_begin(node, now);
    if (modules_of(node)->swarm == NULL) {
        return node_end_with(node, HEARSAY_ERR_ITEMS_OFF);
    }

    item_clock_set(&modules_of(node)->swarm->announcer.clock, turn->host_now, unix_ms);
    return node_end_with(node, HEARSAY_OK);
}

static bool has_item_clock(const struct hearsay_node *node)
{
    return modules_of(node)->swarm != NULL && modules_of(node)->swarm->announcer.clock.started_at != 0;
}

enum hearsay_item_clock hearsay_item_time(const struct hearsay_node *node, uint64_t now, uint64_t *unix_ms)
{
    uint32_t others = members_count_others(&node->membership.members) - node->membership.suspicions.count;
    *unix_ms = 0;
    return has_item_clock(node) ? item_clock_time(&modules_of(node)->swarm->announcer.clock, now, others, unix_ms) : HEARSAY_CLOCK_OWN;
}

uint64_t hearsay_item_latest_time(const struct hearsay_node *node, uint64_t now)
{
    return has_item_clock(node) ? item_clock_latest_ms(&modules_of(node)->swarm->announcer.clock, now) : 0;
}

uint32_t hearsay_item_pieces(const struct hearsay_node *node, const char *id)
{
    const struct inventory_item *item = swarm_find(modules_of(node)->swarm, id);
    return item == NULL ? 0 : item->stored_count;
}
