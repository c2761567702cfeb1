/* SPDX-License-Identifier: MIT
 *
 * Recognises new queries, and hands them to the host. asking.c has this node's own queries, and answering.c its replies.
 */
#include "core/serf/queries/queries.h"

#include "core/serf/queries/answering.h"
#include "core/serf/queries/asking.h"
#include "core/serf/queries/filters.h"
#include "core/turn/outbox.h"

#define SLOT_QUERIES_MAX 1024

void queries_init(struct queries *q, struct turn *turn)
{
    *q = (struct queries){.clock.time = 1, .slot_count = turn->options->event_buffer};
    if (turn->options->query_clock > 0) {
        lamport_witness(&q->clock, turn->options->query_clock);
        q->least = turn->options->query_clock + 1;
    }
}

void queries_deinit(struct queries *q, const struct hearsay_allocator *memory)
{
    for (uint32_t i = 0; q->slots != NULL && i < q->slot_count; i++) {
        memory_free(memory, q->slots[i].ids);
    }
    memory_free(memory, q->slots);
    asking_deinit(q, memory);
    answering_deinit(q, memory);
}

/* ---- heard ------------------------------------------------------------------------------------------------------------------------- */

static bool remember(struct query_slot *slot, struct turn *turn, uint32_t id)
{
    if (slot->count >= SLOT_QUERIES_MAX || !MEMORY_RESERVE(turn->memory, slot->ids, slot->count, slot->capacity, 4)) {
        turn->counters->drop_queue_full++;
        return false;
    }
    slot->ids[slot->count++] = id;
    return true;
}

static bool is_remembered(const struct queries *q, const struct serf_query *query)
{
    const struct query_slot *slot = q->slots == NULL ? NULL : &q->slots[query->ltime % q->slot_count];
    for (uint32_t i = 0; slot != NULL && slot->ltime == query->ltime && i < slot->count; i++) {
        if (slot->ids[i] == query->id) {
            return true;
        }
    }
    return false;
}

/* False if the ring has no place for the query. */
static bool remember_in_ring(struct queries *q, struct turn *turn, const struct serf_query *query)
{
    if (q->clock.time > q->slot_count && query->ltime < q->clock.time - q->slot_count) {
        return false;
    }

    if (q->slots == NULL) {
        q->slots = memory_zeros(turn->memory, q->slot_count * sizeof *q->slots);
    }
    if (q->slots == NULL) {
        turn->counters->drop_no_memory++;
        return false;
    }

    struct query_slot *slot = &q->slots[query->ltime % q->slot_count];
    if (slot->ltime != query->ltime) {
        slot->ltime = query->ltime;
        slot->count = 0;
    }
    return remember(slot, turn, query->id);
}

/* The history knows a sender's numbers for two minutes, and the ring knows ids for longer. A numbered query that is too old for the ring
 * is still new, because its sender may have been cut off while the clock went on. */
static bool is_new(struct queries *q, struct turn *turn, const struct serf_query *query)
{
    lamport_witness(&q->clock, query->ltime);
    if (query->ltime < q->least || is_remembered(q, query)) {
        return false;
    }
    return remember_in_ring(q, turn, query) || query->is_numbered;
}

bool queries_receive(struct queries *q, struct turn *turn, const struct membership *b, const struct serf_query *query, bool *is_for_us)
{
    const struct identity *self = members_at(&b->members, b->members.self)->identity;
    *is_for_us = false;
    if (answering_has_sent_enough(turn) || !is_new(q, turn, query)) {
        return false;
    }
    *is_for_us = filters_match(&turn->options->matcher, query->filters, pool_name(self), pool_meta(self));
    bool is_ack_held = answering_acks_by_answer(turn, query) && !bytes_equal(query->source_node, pool_name(self));
    if (*is_for_us && (query->flags & SERF_QUERY_ACK) != 0 && !is_ack_held) {
        (void)answering_send(q, b, turn, query, SERF_QUERY_ACK, bytes_of(NULL, 0));
    }
    return true;
}

void queries_deliver(struct turn *turn, const struct serf_query *query, uint64_t handle)
{
    char name[HEARSAY_EVENT_HARD_MAX + 1], from[HEARSAY_NAME_MAX + 1];
    if (query->name.size + query->payload.size > HEARSAY_EVENT_HARD_MAX) {
        turn->counters->drop_event_large++;
        return;
    }
    struct hearsay_event event = {.type = HEARSAY_QUERY, .payload = query->payload, .ltime = query->ltime};
    event.name = bytes_to_text(name, sizeof name, query->name);
    event.from = bytes_to_text(from, sizeof from, query->source_node);
    event.query = handle;
    event.until_us = turn->host_now + (query->timeout_ns > 0 ? (uint64_t)query->timeout_ns / 1000 : 0);
    turn->counters->queries_in++;
    outbox_notify(turn->outbox, &event);
}
