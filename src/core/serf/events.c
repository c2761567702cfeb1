/* SPDX-License-Identifier: MIT
 *
 * See events.h.
 */
#include "core/serf/events.h"

#include "core/membership/abilities.h"
#include "core/turn/outbox.h"
#include "core/wire/message.h"

#define SLOT_EVENTS_MAX 1024 /* events of one Lamport time; an honest cluster has a handful */
#define WAITING_BYTES_MAX ((size_t)16 << 20)
#define AHEAD_SHARE 8        /* our clock runs ahead of the others' by this share of what they remember, at most */
/* When and how it came: at u64, how u8, address: size u8, port u16, 16 bytes; then name size u16, payload size u32, hash u32. */
#define EVENT_HEARD 28
#define EVENT_HEAD (EVENT_HEARD + 10)

struct own_event {
    struct own_event *next;
    uint32_t name_size, payload_size;
    bool coalesce;
    uint8_t bytes[]; /* name, payload */
};

void events_init(struct events *e, struct turn *turn)
{
    *e = (struct events){.clock.time = 1, .slot_count = turn->options->event_buffer};
    event_flow_init(&e->flow);
    if (turn->options->event_clock > 0) {
        lamport_witness(&e->clock, turn->options->event_clock);
        e->least = turn->options->event_clock + 1;
    }
}

void events_deinit(struct events *e, const struct hearsay_allocator *memory)
{
    event_flow_deinit(&e->flow, memory);
    for (struct own_event *own = e->waiting, *next; own != NULL; own = next) {
        next = own->next;
        memory_free(memory, own);
    }
    for (uint32_t i = 0; e->slots != NULL && i < e->slot_count; i++) {
        memory_free(memory, e->slots[i].events.data);
    }
    memory_free(memory, e->slots);
}

bool events_next_in_slot(const struct event_slot *slot, size_t *offset, struct serf_user_event *event)
{
    if (*offset >= slot->events.size) {
        return false;
    }
    const uint8_t *at = slot->events.data + *offset;
    size_t name_size = bytes_get_u16(at + EVENT_HEARD), payload_size = bytes_get_u32(at + EVENT_HEARD + 2);
    *event = (struct serf_user_event){.ltime = slot->ltime, .name = bytes_of(at + EVENT_HEAD, name_size),
                                      .payload = bytes_of(at + EVENT_HEAD + name_size, payload_size)};
    *offset += EVENT_HEAD + name_size + payload_size;
    return true;
}

bool events_next(const struct events *e, uint64_t *position, struct hearsay_hearing *hearing)
{
    uint32_t at = (uint32_t)(*position >> 32);
    size_t offset = *position & UINT32_MAX;
    for (; e->slots != NULL && at < e->slot_count; at++, offset = 0) {
        const struct event_slot *slot = &e->slots[(e->clock.time + at) % e->slot_count];
        size_t begin = offset;
        struct serf_user_event event;
        if (slot->ltime + e->slot_count < e->clock.time || !events_next_in_slot(slot, &offset, &event)) {
            continue; /* nothing, or what is too old to be told on */
        }
        const uint8_t *head = slot->events.data + begin;
        *hearing = (struct hearsay_hearing){.name = event.name, .payload = event.payload, .ltime = event.ltime, .at_us = bytes_get_u64(head),
                                            .how = (enum hearsay_heard)head[8], .from = {.size = head[9], .port = bytes_get_u16(head + 10)}};
        bytes_copy(hearing->from.bytes, head + 12, head[9]);
        *position = (uint64_t)at << 32 | offset;
        return true;
    }
    return false;
}

static bool is_in_slot(const struct event_slot *slot, const struct serf_user_event *event)
{
    struct serf_user_event seen;
    for (size_t offset = 0; events_next_in_slot(slot, &offset, &seen);) {
        if (bytes_equal(seen.name, event->name) && bytes_equal(seen.payload, event->payload)) {
            return true;
        }
    }
    return false;
}

static bool remember(struct event_slot *slot, struct turn *turn, const struct serf_user_event *event, struct event_source source)
{
    uint8_t head[EVENT_HEAD] = {0};
    size_t before = slot->events.size;
    bytes_put_u64(head, turn->host_now);
    head[8] = (uint8_t)source.how;
    if (source.from != NULL) {
        head[9] = source.from->size;
        bytes_put_u16(head + 10, source.from->port);
        bytes_copy(head + 12, source.from->bytes, source.from->size);
    }
    bytes_put_u16(head + EVENT_HEARD, (uint16_t)event->name.size);
    bytes_put_u32(head + EVENT_HEARD + 2, (uint32_t)event->payload.size);
    bytes_put_u32(head + EVENT_HEARD + 6, event_offer_hash(event));
    slot->events.memory = turn->memory;
    if (!buffer_append(&slot->events, head, sizeof head) || !buffer_append(&slot->events, event->name.data, event->name.size) ||
        !buffer_append(&slot->events, event->payload.data, event->payload.size)) {
        slot->events.size = before;
        turn->counters->drop_no_memory++;
        return false;
    }
    slot->count++;
    return true;
}

static struct event_slot *slot_of(struct events *e, struct turn *turn, uint64_t ltime)
{
    if (e->slots == NULL) {
        e->slots = memory_zeros(turn->memory, e->slot_count * sizeof *e->slots);
        if (e->slots == NULL) {
            turn->counters->drop_no_memory++;
            return NULL;
        }
    }
    return &e->slots[ltime % e->slot_count];
}

static void deliver(struct turn *turn, const struct serf_user_event *event)
{
    char name[HEARSAY_EVENT_HARD_MAX + 1];
    size_t size = event->name.size < sizeof name - 1 ? event->name.size : sizeof name - 1;
    bytes_copy(name, event->name.data, size);
    name[size] = 0;
    struct hearsay_event out = {.type = HEARSAY_USER_EVENT, .name = name, .payload = event->payload, .ltime = event->ltime,
                                .coalesce = event->coalesce};
    turn->counters->events_in++;
    outbox_notify(turn->outbox, &out);
}

/* ---- what never came ---------------------------------------------------------------------------------------------------------------- */

void events_expect(struct events *e, uint64_t clock)
{
    e->accounted = e->accounted == 0 ? clock : e->accounted;
}

/* Every time of the clock had an event. Those whose slots are about to be taken over come too late from now on. */
static void account(struct events *e, struct turn *turn)
{
    uint64_t end = e->clock.time > e->slot_count ? e->clock.time - e->slot_count : 0;
    uint64_t from = e->accounted > e->least ? e->accounted : e->least;
    if (e->accounted == 0 || from >= end) {
        return;
    }
    uint64_t missing = end - from;
    for (uint64_t ltime = from; e->slots != NULL && ltime < end && ltime < from + e->slot_count; ltime++) { /* what was heard is in the ring */
        const struct event_slot *slot = &e->slots[ltime % e->slot_count];
        missing -= slot->ltime == ltime && slot->count > 0;
    }
    turn->counters->events_lost += missing;
    e->accounted = end;
}

/* ---- coming --------------------------------------------------------------------------------------------------------------------------- */

static bool is_too_old(const struct events *e, uint64_t ltime)
{
    return ltime < e->least || (e->clock.time > e->slot_count && ltime < e->clock.time - e->slot_count);
}

bool events_receive(struct events *e, struct turn *turn, const struct serf_user_event *event, struct event_source source)
{
    events_expect(e, event->ltime);
    lamport_witness(&e->clock, event->ltime);
    account(e, turn);
    if (is_too_old(e, event->ltime)) {
        turn->counters->drop_event_old++;
        return false;
    }
    if (event->name.size + event->payload.size > HEARSAY_EVENT_HARD_MAX) {
        turn->counters->drop_event_large++;
        return false;
    }
    struct event_slot *slot = slot_of(e, turn, event->ltime);
    if (slot == NULL) {
        return false;
    }
    if (slot->ltime != event->ltime) {
        slot->ltime = event->ltime;
        buffer_clear(&slot->events);
        slot->count = 0;
    } else if (is_in_slot(slot, event)) {
        turn->counters->drop_event_duplicate++;
        return false;
    }
    if (slot->count >= SLOT_EVENTS_MAX) {
        turn->counters->drop_queue_full++;
        return false;
    }
    if (!remember(slot, turn, event, source)) {
        return false;
    }
    deliver(turn, event);
    return true;
}

void events_hear(struct events *e, struct turn *turn, const struct serf_user_event *event, struct hearsay_bytes message,
                 const struct hearsay_address *from)
{
    uint8_t bytes[HEARSAY_EVENT_HARD_MAX + 128];
    struct writer w = writer_of(bytes, sizeof bytes);
    if (events_receive(e, turn, event, (struct event_source){HEARSAY_HEARD_RUMOUR, from})) {
        writer_u8(&w, MESSAGE_USER);
        writer_put(&w, message.data, message.size);
        if (w.is_full) {
            turn->counters->drop_event_large++;
        } else {
            event_flow_add(&e->flow, turn, event, writer_bytes(&w), from);
        }
    }
}

static bool lacks(const struct events *e, const uint8_t id[EVENT_ID_BYTES])
{
    uint64_t ltime = bytes_get_u64(id);
    const struct event_slot *slot = e->slots == NULL ? NULL : &e->slots[ltime % e->slot_count];
    struct serf_user_event seen;
    for (size_t at = 0, next = 0; slot != NULL && slot->ltime == ltime && events_next_in_slot(slot, &next, &seen); at = next) {
        if (bytes_get_u32(slot->events.data + at + EVENT_HEARD + 6) == bytes_get_u32(id + 8)) {
            return false;
        }
    }
    return !is_too_old(e, ltime);
}

void events_on_offer(struct events *e, struct membership *b, struct turn *turn, const struct event_offer *offer)
{
    uint8_t ids[EVENT_OFFER_IDS_MAX];
    struct writer wanted = writer_of(ids, sizeof ids);
    uint32_t slot = members_find(&b->members, offer->sender);
    if (slot == MEMBERS_NONE || slot == b->members.self || (abilities_own(turn->options) & HEARSAY_TAKES_OFFERS) == 0) {
        return;
    }
    abilities_note(&b->members, slot, HEARSAY_TAKES_OFFERS);
    if (offer->kind == EVENT_OFFER_REPLY) {
        event_flow_on_wanted(&e->flow, b, turn, slot, offer->ids);
        return;
    }
    for (size_t at = 0; at < offer->ids.size; at += EVENT_ID_BYTES) {
        if (lacks(e, offer->ids.data + at)) {
            writer_put(&wanted, offer->ids.data + at, EVENT_ID_BYTES);
        }
    }
    /* We ask twice, so that an offer helps about as often under loss as a copy would. */
    for (unsigned replies = wanted.size > 0 ? 2 : offer->kind == EVENT_OFFER_ASKING; replies > 0; replies--) {
        event_flow_send_offer(b, turn, slot, EVENT_OFFER_REPLY, writer_bytes(&wanted));
    }
}

/* 0 = it is no event. */
static uint64_t time_of(struct hearsay_bytes message)
{
    struct serf_message m;
    bool is_event = message.size > 1 && message.data[0] == MESSAGE_USER && message.data[1] == SERF_USER_EVENT &&
                    serf_message_decode(bytes_of(message.data + 1, message.size - 1), &m);
    return is_event ? m.user_event.ltime : 0;
}

void events_put_in_order(struct hearsay_bytes *messages, unsigned count)
{
    struct {
        uint64_t ltime;
        unsigned place;
    } events[255];
    unsigned found = 0;
    for (unsigned i = 0; i < count && found < 255; i++) {
        uint64_t ltime = time_of(messages[i]);
        unsigned at = found;
        if (ltime == 0) {
            continue;
        }
        events[found++].place = i;
        struct hearsay_bytes message = messages[i];
        for (; at > 0 && events[at - 1].ltime > ltime; at--) { /* each event place gets its next in time */
            events[at].ltime = events[at - 1].ltime;
            messages[events[at].place] = messages[events[at - 1].place];
        }
        events[at].ltime = ltime;
        messages[events[at].place] = message;
    }
}

/* ---- ours ----------------------------------------------------------------------------------------------------------------------------- */

static hearsay_err encode(struct writer *w, const struct turn *turn, const struct serf_user_event *event)
{
    struct serf_message m = {.type = SERF_USER_EVENT, .user_event = *event};
    writer_u8(w, MESSAGE_USER);
    serf_message_encode(w, &m);
    bool is_fitting = event->name.size + event->payload.size <= turn->options->event_bytes_max && !w->is_full;
    return is_fitting && w->size - 1 <= turn->options->event_bytes_max ? HEARSAY_OK : HEARSAY_ERR_TOO_LARGE;
}

static hearsay_err send_now(struct events *e, struct turn *turn, struct serf_user_event event)
{
    uint8_t bytes[HEARSAY_EVENT_HARD_MAX + 128];
    struct writer w = writer_of(bytes, sizeof bytes);
    event.ltime = e->clock.time;
    hearsay_err err = encode(&w, turn, &event);
    if (err == HEARSAY_OK && !events_receive(e, turn, &event, (struct event_source){.how = HEARSAY_HEARD_OURS})) {
        err = HEARSAY_ERR_NO_MEMORY;
    }
    if (err == HEARSAY_OK) {
        event_flow_add(&e->flow, turn, &event, writer_bytes(&w), NULL);
    }
    return err;
}

/* A burst that took all its times at once would leave the others' clocks behind: what they send meanwhile would look old here, and be lost. */
static bool may_leave(const struct events *e)
{
    return e->flow.own_unsent < e->slot_count / AHEAD_SHARE + 1;
}

static hearsay_err wait(struct events *e, struct turn *turn, const struct serf_user_event *event)
{
    size_t size = sizeof(struct own_event) + event->name.size + event->payload.size;
    struct own_event *own = e->waiting_bytes + size > WAITING_BYTES_MAX ? NULL : memory_resize(turn->memory, NULL, size);
    if (own == NULL) {
        return e->waiting_bytes + size > WAITING_BYTES_MAX ? HEARSAY_ERR_BUSY : HEARSAY_ERR_NO_MEMORY;
    }
    *own = (struct own_event){.name_size = (uint32_t)event->name.size, .payload_size = (uint32_t)event->payload.size, .coalesce = event->coalesce};
    bytes_copy(own->bytes, event->name.data, event->name.size);
    bytes_copy(own->bytes + own->name_size, event->payload.data, event->payload.size);
    *(e->waiting == NULL ? &e->waiting : &e->last_waiting->next) = own;
    e->last_waiting = own;
    e->waiting_count++;
    e->waiting_bytes += size;
    return HEARSAY_OK;
}

static void send_waiting(struct events *e, struct turn *turn)
{
    while (e->waiting != NULL && may_leave(e)) {
        struct own_event *own = e->waiting;
        e->waiting = own->next;
        e->waiting_count--;
        e->waiting_bytes -= sizeof *own + own->name_size + own->payload_size;
        (void)send_now(e, turn, (struct serf_user_event){.name = bytes_of(own->bytes, own->name_size), .coalesce = own->coalesce,
                                                         .payload = bytes_of(own->bytes + own->name_size, own->payload_size)});
        memory_free(turn->memory, own);
    }
}

hearsay_err events_send(struct events *e, struct turn *turn, struct hearsay_bytes name, struct hearsay_bytes payload, bool coalesce)
{
    uint8_t bytes[HEARSAY_EVENT_HARD_MAX + 128];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct serf_user_event event = {.ltime = e->clock.time, .name = name, .payload = payload, .coalesce = coalesce};
    if (e->waiting == NULL && may_leave(e)) {
        return send_now(e, turn, event);
    }
    event.ltime += e->waiting_count; /* about what it will be */
    hearsay_err err = encode(&w, turn, &event);
    return err == HEARSAY_OK ? wait(e, turn, &event) : err;
}

void events_on_timer(struct events *e, const struct membership *b, struct turn *turn, uint8_t kind)
{
    if (kind == TIMER_EVENTS) {
        event_flow_on_timer(&e->flow, b, turn);
        send_waiting(e, turn);
    } else {
        event_flow_on_repeat(&e->flow, b, turn, e->clock.time);
    }
}

void events_flush(struct events *e, const struct membership *b, struct turn *turn)
{
    if (e->flow.timer.is_armed && e->flow.timer.at <= turn->now) {
        timers_cancel(turn->timers, &e->flow.timer);
        events_on_timer(e, b, turn, TIMER_EVENTS);
    }
}
