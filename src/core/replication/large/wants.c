/* SPDX-License-Identifier: MIT
 *
 * Keeps the wants in a hash table and their offers in linked queues, so that the cost of one value does not grow with the backlog.
 */
#include "core/replication/large/wants.h"

#include "core/base/search.h"
#include "core/replication/intake.h"

/* ---- queues ---- */

static void unqueue_offer(struct want_offer *offer)
{
    if (offer->next != NULL) {
        offer->previous->next = offer->next;
        offer->next->previous = offer->previous;
        offer->next = offer->previous = NULL;
    }
}

static void queue_offer(struct want_offer *offer, enum want_queue queue)
{
    struct want_offer *end = &offer->source->queues[queue];
    unqueue_offer(offer);

    offer->next = end;
    offer->previous = end->previous;
    end->previous->next = offer;
    end->previous = offer;
}

static enum want_queue queue_of_want(const struct wanted *what)
{
    if (what->is_event || (what->how & INTAKE_WANTS_RECEIPT) != 0) {
        return WANTS_URGENT;
    }
    return (what->how & INTAKE_FROM_REPAIR) != 0 ? WANTS_REPAIR : WANTS_FRESH;
}

void wants_ask(struct want_offer *offer, uint64_t now, uint32_t bytes)
{
    struct want *want = offer->want;
    for (unsigned i = 0; i < WANT_OFFERS; i++) {
        unqueue_offer(&want->offers[i]);
    }

    queue_offer(offer, WANTS_ASKED);
    offer->source->awaited_bytes += bytes;
    want->asked = offer;
    want->asked_at = now;
    want->asked_hlc = offer->hlc;
    want->asked_bytes = bytes;
}

void wants_requeue(struct want *want)
{
    if (want->asked != NULL) {
        want->asked->source->awaited_bytes -= want->asked_bytes;
        want->asked = NULL;
    }

    for (unsigned i = 0; i < WANT_OFFERS; i++) {
        if (want->offers[i].source != NULL) {
            queue_offer(&want->offers[i], queue_of_want(&want->what));
        }
    }
}

/* ---- dropping ---- */

static void clear_offer(struct want_offer *offer)
{
    unqueue_offer(offer);
    offer->source->offers--;
    offer->source = NULL;
}

static void clear_offers_up_to(struct want *want, uint64_t hlc, const struct want_offer *spared)
{
    for (struct want_offer *offer = want->offers; offer < want->offers + WANT_OFFERS; offer++) {
        if (offer->source != NULL && offer != spared && offer->hlc <= hlc) {
            clear_offer(offer);
        }
    }
}

static void free_if_unoffered(struct wants *wants, const struct hearsay_allocator *memory, struct want *want)
{
    for (unsigned i = 0; i < WANT_OFFERS; i++) {
        if (want->offers[i].source != NULL) {
            return;
        }
    }

    id_map_remove(&wants->by_id, (uint32_t)want->what.id);
    memory_free(memory, want);
}

void wants_drop_offer(struct wants *wants, const struct hearsay_allocator *memory, struct want_offer *offer)
{
    if (offer == offer->want->asked) {
        wants_requeue(offer->want);
    }
    clear_offer(offer);
    free_if_unoffered(wants, memory, offer->want);
}

void wants_drop_up_to(struct wants *wants, const struct hearsay_allocator *memory, struct want *want, uint64_t hlc)
{
    clear_offers_up_to(want, hlc, want->asked);
    free_if_unoffered(wants, memory, want);
}

void wants_drop_queued(struct wants *wants, const struct hearsay_allocator *memory, struct want_source *source)
{
    for (enum want_queue queue = 0; queue < WANT_QUEUES; queue++) {
        for (struct want_offer *offer; (offer = wants_first(source, queue)) != NULL;) {
            wants_drop_offer(wants, memory, offer);
        }
    }
}

void wants_tidy(struct wants *wants, const struct hearsay_allocator *memory)
{
    for (struct want_source **at = &wants->sources, *source; (source = *at) != NULL;) {
        if (source->offers == 0 && source->stream == 0) {
            *at = source->next;
            memory_free(memory, source);
        } else {
            at = &source->next;
        }
    }

    if (wants->sources == NULL) {
        id_map_deinit(&wants->by_id, memory);
    }
}

void wants_deinit(struct wants *wants, const struct hearsay_allocator *memory)
{
    for (uint32_t i = 0; i < wants->by_id.capacity; i++) {
        memory_free(memory, wants->by_id.cells[i].object);
    }
    for (struct want_source *source = wants->sources; source != NULL; source = source->next) {
        source->offers = source->stream = 0;
    }
    wants_tidy(wants, memory);
}

/* ---- adding ---- */

void wants_move_last(struct wants *wants, struct want_source *source)
{
    LIST_UNLINK(want_source, wants->sources, source, next);

    struct want_source **end = &wants->sources;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    source->next = NULL;
    *end = source;
}

struct want_source *wants_find_source(const struct wants *wants, uint32_t slot)
{
    struct want_source *source = wants->sources;
    while (source != NULL && source->slot != slot) {
        source = source->next;
    }
    return source;
}

static struct want_source *enter_source(struct wants *wants, const struct hearsay_allocator *memory, uint32_t slot)
{
    struct want_source *source = wants_find_source(wants, slot);
    if (source != NULL) {
        return source;
    }

    source = memory_zeros(memory, sizeof *source);
    if (source == NULL) {
        return NULL;
    }

    source->slot = slot;
    for (unsigned i = 0; i < WANT_QUEUES; i++) {
        source->queues[i].next = source->queues[i].previous = &source->queues[i];
    }
    wants_move_last(wants, source);
    return source;
}

struct want *wants_find(const struct wants *wants, uint64_t id)
{
    struct want *want = id_map_find(&wants->by_id, (uint32_t)id);
    return want != NULL && want->what.id == id ? want : NULL;
}

/* Two ids rarely share the 32 bits that the table uses. The second then finds no room, and is offered again later. */
static struct want *enter_want(struct wants *wants, const struct hearsay_allocator *memory, const struct wanted *what)
{
    struct want *want = id_map_find(&wants->by_id, (uint32_t)what->id);
    if (want != NULL) {
        return want->what.id == what->id && want->what.is_event == what->is_event ? want : NULL;
    }

    want = wants->by_id.count < WANTS_MAX && id_map_reserve(&wants->by_id, memory) ? memory_zeros(memory, sizeof *want) : NULL;
    if (want != NULL) {
        want->what = *what;
        id_map_insert(&wants->by_id, (uint32_t)what->id, want);
    }
    return want;
}

static struct want_offer *offer_of_source(struct want *want, const struct want_source *source)
{
    for (unsigned i = 0; i < WANT_OFFERS; i++) {
        if (want->offers[i].source == source) {
            return &want->offers[i];
        }
    }
    return NULL;
}

/* A newer version must not cancel this offer. Otherwise a key that changes within each round trip would never be asked for. */
static const struct want_offer *first_dialled_offer(const struct want *want)
{
    const struct want_offer *first = NULL;
    for (const struct want_offer *offer = want->offers; offer < want->offers + WANT_OFFERS; offer++) {
        bool is_dialled = offer->source != NULL && offer->source->line == SOURCE_LINE_DIALLING;
        if (is_dialled && (first == NULL || offer->source->dialled_at < first->source->dialled_at)) {
            first = offer;
        }
    }
    return first;
}

bool wants_add(struct wants *wants, const struct hearsay_allocator *memory, uint32_t slot, const struct wanted *what)
{
    struct want_source *source = enter_source(wants, memory, slot);
    struct want *want = source == NULL ? NULL : enter_want(wants, memory, what);
    if (want == NULL) {
        return false;
    }

    /* A source keeps its place in the queue, so that a key that is overwritten often still gets its turn. */
    struct want_offer *offer = offer_of_source(want, source);
    struct wanted before = want->what;
    if (offer != NULL && what->hlc > offer->hlc) {
        offer->hlc = what->hlc;
    }
    if (what->hlc > before.hlc) {
        clear_offers_up_to(want, before.hlc, want->asked != NULL ? want->asked : first_dialled_offer(want));
        want->what = *what;
    }

    /* What repair brings is not passed on. That must not stick to later versions, since the want of a hot key never ends. */
    unsigned kept = what->hlc > before.hlc ? before.how & ~(unsigned)INTAKE_FROM_REPAIR : before.how;
    want->what.how = kept | what->how;

    struct want_offer *added = offer == NULL ? offer_of_source(want, NULL) : NULL;
    if (added != NULL) {
        *added = (struct want_offer){.source = source, .want = want, .hlc = what->hlc};
        source->offers++;
        if (want->asked == NULL) {
            queue_offer(added, queue_of_want(&want->what));
        }
    }
    if (want->asked == NULL && want->what.how != before.how) {
        wants_requeue(want);
    }
    return true;
}
