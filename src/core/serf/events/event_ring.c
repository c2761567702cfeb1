/* SPDX-License-Identifier: MIT
 *
 * Keeps a list of events for each Lamport time, in a ring that later times overwrite.
 */
#include "core/serf/events/event_ring.h"

#include "core/wire/event_offer.h"

static void clear_event_slot(struct event_slot *slot, const struct hearsay_allocator *memory)
{
    while (slot->first != NULL) {
        struct remembered_event *next = slot->first->next;
        memory_free(memory, slot->first);
        slot->first = next;
    }
    slot->count = 0;
}

void event_ring_deinit(struct event_ring *ring, const struct hearsay_allocator *memory)
{
    for (uint32_t i = 0; ring->slots != NULL && i < ring->slot_count; i++) {
        clear_event_slot(&ring->slots[i], memory);
    }
    memory_free(memory, ring->slots);
    memory_free(memory, ring->spare);
}

static bool reserve_slots(struct event_ring *ring, struct turn *turn)
{
    if (ring->slots == NULL) {
        ring->slots = memory_zeros(turn->memory, ring->slot_count * sizeof *ring->slots);
    }
    turn->counters->drop_no_memory += ring->slots == NULL;
    return ring->slots != NULL;
}

static bool reserve_spare(struct event_ring *ring, struct turn *turn, const struct serf_user_event *event)
{
    size_t size = sizeof *ring->spare + event->name.size + event->payload.size;
    if (ring->spare == NULL || ring->spare_size != size) {
        memory_free(turn->memory, ring->spare);
        ring->spare = memory_resize(turn->memory, NULL, size);
        ring->spare_size = size;
    }
    turn->counters->drop_no_memory += ring->spare == NULL;
    return ring->spare != NULL;
}

bool event_ring_reserve(struct event_ring *ring, struct turn *turn, const struct serf_user_event *event)
{
    return reserve_slots(ring, turn) && reserve_spare(ring, turn, event);
}

struct event_slot *event_ring_claim(struct event_ring *ring, struct turn *turn, uint64_t ltime)
{
    if (!reserve_slots(ring, turn)) {
        return NULL;
    }

    struct event_slot *slot = &ring->slots[ltime % ring->slot_count];
    if (slot->ltime != ltime) {
        clear_event_slot(slot, turn->memory);
        slot->ltime = ltime;
    }
    return slot;
}

struct serf_user_event event_ring_read(const struct event_slot *slot, const struct remembered_event *remembered)
{
    return (struct serf_user_event){
        .ltime = slot->ltime,
        .name = bytes_of(remembered->bytes, remembered->name_size),
        .payload = bytes_of(remembered->bytes + remembered->name_size, remembered->payload_size),
        .is_numbered = remembered->state == REMEMBERED_NUMBERED || remembered->state == REMEMBERED_SPENT,
    };
}

struct remembered_event *event_ring_find(const struct event_slot *slot, const struct serf_user_event *event)
{
    for (struct remembered_event *remembered = slot->first; remembered != NULL; remembered = remembered->next) {
        struct serf_user_event seen = event_ring_read(slot, remembered);
        if (bytes_equal(seen.name, event->name) && bytes_equal(seen.payload, event->payload)) {
            return remembered;
        }
    }
    return NULL;
}

bool event_ring_has(const struct event_ring *ring, uint64_t ltime, uint32_t hash)
{
    const struct event_slot *slot = ring->slots == NULL ? NULL : &ring->slots[ltime % ring->slot_count];
    if (slot == NULL || slot->ltime != ltime) {
        return false;
    }

    const struct remembered_event *remembered = slot->first;
    while (remembered != NULL && remembered->hash != hash) {
        remembered = remembered->next;
    }
    return remembered != NULL;
}

struct remembered_event *event_ring_add(struct event_ring *ring, struct event_slot *slot, struct turn *turn,
                                        const struct serf_user_event *event)
{
    if (slot->count >= EVENT_RING_SLOT_MAX || !reserve_spare(ring, turn, event)) {
        return NULL;
    }

    struct remembered_event *added = ring->spare;
    ring->spare = NULL;
    *added = (struct remembered_event){.heard_at = turn->host_now,
                                       .hash = event_offer_hash(event),
                                       .name_size = (uint32_t)event->name.size,
                                       .payload_size = (uint32_t)event->payload.size};
    bytes_copy(added->bytes, event->name.data, event->name.size);
    bytes_copy(added->bytes + event->name.size, event->payload.data, event->payload.size);

    struct remembered_event **end = &slot->first;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = added;
    slot->count++;
    return added;
}
