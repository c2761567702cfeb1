/* SPDX-License-Identifier: MIT
 *
 * Gives timers, messages and news about members to the modules, and says what they add to the node's life cycle. See node/modules.h.
 */
#include "core/items/swarm.h"
#include "core/lifecycle/seed_report.h"
#include "core/modules/module_state.h"

size_t modules_node_size(void)
{
    return sizeof(struct whole_node);
}

const char *modules_missing_option(const struct hearsay_options *)
{
    return NULL;
}

/* ---- inputs ---- */

void modules_on_timer(struct hearsay_node *node, struct timer *timer)
{
    struct modules *m = modules_of(node);
    struct turn *turn = &node->turn;
    switch (timer->kind) {
    case TIMER_SWARM:
        swarm_on_timer(m->swarm, turn, timer);
        break;
    case TIMER_CHANNEL:
        channels_on_timer(&m->direct, turn, timer->number);
        break;
    case TIMER_HUBS:
        hubs_on_timer(&m->hubs, turn);
        break;
    case TIMER_SETS:
        sets_on_timer(m->sets, turn, timer->number);
        break;
    default:
        replication_on_timer(&m->replication, turn, timer);
    }
}

void modules_on_part(struct hearsay_node *node, const struct arrival *a, const struct part *part)
{
    struct modules *m = modules_of(node);
    switch (part->kind) {
    case PART_DIRECT:
        inlets_on_datagram(&m->direct, a->turn, &part->direct);
        break;
    case PART_ITEM:
        swarm_on_packet(m->swarm, a->turn, part->bytes, a->from);
        break;
    case PART_SET:
        sets_on_packet(m->sets, a->turn, part->bytes, a->from);
        break;
    default:
        replication_on_packet(&m->replication, a->turn, part->bytes, a->from);
    }
}

void modules_on_large_ids(struct hearsay_node *node, uint32_t slot, struct hearsay_bytes ids)
{
    large_events_on_ids(&modules_of(node)->replication.large_events, &node->turn, slot, reader_of(ids), true);
}

hearsay_err modules_restore_large_event(struct hearsay_node *node, const struct serf_user_event *event, const struct serf_stamp *stamp)
{
    return large_events_restore(&modules_of(node)->replication.large_events, &node->turn, event->name, event->payload, stamp);
}

void modules_on_wall_clock(struct hearsay_node *node, uint64_t unix_ms)
{
    struct modules *m = modules_of(node);
    if (m->replica != NULL && unix_ms > 0) {
        replica_set_wall_clock(m->replica, &node->turn, unix_ms);
    }
}

void modules_on_resumed(struct hearsay_node *node, uint64_t suspended_ms)
{
    struct modules *m = modules_of(node);
    if (m->replica != NULL) {
        replica_on_resumed(m->replica, &node->turn, suspended_ms);
    }
    if (m->swarm != NULL) {
        item_clock_on_resumed(&m->swarm->announcer.clock);
    }
}

/* ---- members ---- */

void modules_before_member(struct hearsay_node *node, uint32_t slot, enum member_change change)
{
    struct modules *m = modules_of(node);
    hubs_on_member(&m->hubs, &node->turn, slot);
    channels_on_member(&m->direct, &node->turn, slot, change);
    inlets_on_member(&m->direct, &node->turn, slot);
}

void modules_after_member(struct hearsay_node *node, uint32_t slot, enum member_change change, const struct hearsay_cause *cause)
{
    struct modules *m = modules_of(node);
    replication_on_change(&m->replication, &node->turn, slot, change, cause);
    sets_on_member(m->sets, &node->turn, slot, change);
}

void modules_on_able(struct hearsay_node *node, uint32_t slot, uint32_t abilities, uint32_t fresh)
{
    struct modules *m = modules_of(node);
    replication_on_able(&m->replication, &node->turn, slot, fresh);
    sets_on_able(m->sets, &node->turn, slot, abilities);
}

void modules_on_drop(struct hearsay_node *node, uint32_t slot)
{
    struct modules *m = modules_of(node);
    m->hubs.is_changed = true;
    replication_on_drop(&m->replication, slot);
    inlets_on_drop(&m->direct, &node->turn, slot);
}

/* ---- this node's life cycle ---- */

/* Returns NULL if the store is off. */
static struct standing *standing_of(const struct hearsay_node *node)
{
    return modules_of(node)->replica == NULL ? NULL : &modules_of(node)->replication.store->standing;
}

void modules_on_waking(struct hearsay_node *node)
{
    if (standing_of(node) != NULL) {
        standing_on_waking(standing_of(node));
    }
}

void modules_on_name_regained(struct hearsay_node *node)
{
    if (standing_of(node) != NULL) {
        standing_begin_anew(standing_of(node), &node->turn);
    }
}

/* Services do not count: each node publishes its own anew. */
bool modules_hold_data(const struct hearsay_node *node)
{
    const struct modules *m = modules_of(node);
    return swarm_has_items(m->swarm) || (m->replica != NULL && m->replica->store.has_had_user_key);
}

/* Each write of this run takes a ticket. */
bool modules_have_only_loaded(const struct hearsay_node *node)
{
    const struct replica *replica = modules_of(node)->replica;
    return replica != NULL && replica->store.has_had_user_key && replica->next_ticket == 0;
}

/* ---- leaving ---- */

/* Returns true while the goodbye must wait for writes or a large event. An upload can fill a slow link, and crowd out the goodbye. Only
 * with a leave intent do the others know of the leave all the same. */
static bool hand_over(struct hearsay_node *node)
{
    struct replication_store *store = modules_of(node)->replication.store;
    struct turn *turn = &node->turn;
    if (node->lifecycle.phase != PHASE_LEAVING || node->leave.stage == LEAVE_DONE) {
        return false;
    }

    struct last_writes_facts facts = {.has_time = leave_has_time(&node->leave, turn),
                                      .has_intent = node->options.personality == HEARSAY_SERF,
                                      .is_uploading = fetch_hands_over(&modules_of(node)->replication.fetch, turn)};
    bool must_wait = facts.has_time && facts.has_intent && facts.is_uploading;
    if (store == NULL) {
        return must_wait;
    }

    facts.is_feeding = feeds_carry_own(&store->eager.feeds, turn);
    bool awaits_writes = last_writes_hand_over(&store->last, turn, facts);
    node->leave.has_waited_for_writes |= awaits_writes && node->leave.stage == LEAVE_DRAINING;
    node->leave.has_unconfirmed_writes = last_writes_are_unconfirmed(&store->last);
    node->leave.has_unsaved_writes = batches_left(&modules_of(node)->replica->batches) > 0;
    return must_wait || awaits_writes || eager_writes_are_setting_out(&store->eager, turn);
}

bool modules_delay_leave(struct hearsay_node *node)
{
    return hand_over(node) || modules_of(node)->direct.queued > 0;
}

bool modules_use_hubs(const struct hearsay_node *node)
{
    return modules_of(node)->hubs.is_on;
}

/* ---- readiness ---- */

static const char *why_store_waits(const struct hearsay_node *node, const char *otherwise)
{
    const struct standing *standing = standing_of(node);
    if (!standing->seeds.is_first_round && standing_awaits_seeds(standing, &node->turn)) {
        return "the store is new, and waits for seeds that are silent or have another key";
    }
    return standing_waits_with(standing, &node->turn) != NULL ? "the store is new, and another member waits for its seeds" : otherwise;
}

void modules_before_readiness(struct hearsay_node *node)
{
    struct standing *standing = standing_of(node);
    if (standing != NULL && modules_of(node)->replica->has_never_served) {
        standing->seeds = seed_report_facts(&node->rounds, rounds_configured_list(&node->rounds));
        standing->has_min_members = node->options.min_members > 0 && hearsay_missing_members(node, NULL) == 0;
    }
}

const char *modules_why_unready(const struct hearsay_node *node)
{
    switch (hearsay_store_completeness(node)) {
    case HEARSAY_STORE_LACKING:
        return why_store_waits(node, "the store lacks entries that others have");
    case HEARSAY_STORE_CHECKING:
        return why_store_waits(node, "the store is still being compared with the others");
    default:
        return NULL;
    }
}

void modules_after_readiness(struct hearsay_node *node, bool is_ready)
{
    bool was_alone = node->readiness.phase == PHASE_ALONE;
    enum phase phase = node->lifecycle.phase;
    if (standing_of(node) != NULL) {
        standing_on_readiness(standing_of(node), &node->turn, is_ready, was_alone || phase == PHASE_ALONE,
                              was_alone && phase == PHASE_JOINING);
        node->rounds.asks_all = node->options.store_durable && modules_of(node)->replica->has_never_served;
    }
}
