/* SPDX-License-Identifier: MIT
 *
 * Chooses between a copy and an offer for each repeat of an event, and answers the members that ask for offered events.
 */
#include "core/serf/events/unnumbered.h"

#include "core/membership/recipient.h"
#include "core/spread/rumors.h"

/* One request is answered with at most this many packets, and later offers bring the rest. With many more, one small request could set off
 * a flood. */
#define WANTED_PACKETS 8

/* An event is offered at least this many times. Offers are cheap, and a member whose three predecessors have crashed depends on them, so
 * with fewer it would sometimes be left out. */
#define OFFERS_LEAST 12

static bool only_offers(const struct turn *turn)
{
    return flowing_makes_offers(turn->options) && route_for(TRAFFIC_EVENT, turn).repeats_by_id;
}

static bool takes_offers(const struct members *m, uint32_t slot)
{
    return (abilities_of(members_at(m, slot)) & HEARSAY_TAKES_OFFERS) != 0;
}

/* ---- offers ---- */

void unnumbered_send_offer(const struct membership *b, struct turn *turn, uint32_t slot, enum event_offer_kind kind,
                           struct hearsay_bytes ids)
{
    uint8_t bytes[EVENT_OFFER_HEAD_BYTES + HEARSAY_NAME_MAX + EVENT_OFFER_IDS_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    event_offer_encode(&w, &(struct event_offer){kind, pool_name(members_at(&b->members, b->members.self)->identity), ids});
    recipient_send(b, turn, slot, writer_bytes(&w));
}

static void offer_load(const struct ring_load *load, const struct membership *b, struct turn *turn, uint32_t slot,
                       enum event_offer_kind kind)
{
    uint8_t ids[EVENT_OFFER_IDS_MAX];
    size_t size = 0;
    for (struct ring_message *message = load->fresh; message != load->end; message = message->next) {
        memcpy(ids + size, flowing_event_of(message)->id, EVENT_ID_BYTES);
        size += EVENT_ID_BYTES;

        if (size == sizeof ids || message->next == load->end) {
            unnumbered_send_offer(b, turn, slot, kind, bytes_of(ids, size));
            size = 0;
        }
    }
}

static bool is_among_ids(const struct flowing_event *event, struct hearsay_bytes ids)
{
    for (size_t at = 0; at < ids.size; at += EVENT_ID_BYTES) {
        if (memcmp(ids.data + at, event->id, EVENT_ID_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

void unnumbered_on_wanted(struct event_flow *f, const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes ids)
{
    struct ring_message *message = f->queue.first;
    while (message != f->queue.unsent && turn->answers < WANTED_PACKETS) {
        if (!is_among_ids(flowing_event_of(message), ids)) {
            message = message->next;
            continue;
        }

        struct ring_load load = flowing_load(message, b, turn, turn->now); /* the events behind it fill the datagram */
        ring_queue_send(&load, b, turn, slot);
        turn->answers++;

        while (message != load.end && message != f->queue.unsent) {
            message = message->next;
        }
    }
}

/* ---- repeats ---- */

void unnumbered_drop_told(struct event_flow *f, struct turn *turn, uint64_t clock)
{
    uint32_t limit = rumors_limit(turn);
    if (limit < OFFERS_LEAST && only_offers(turn)) {
        limit = OFFERS_LEAST;
    }

    for (struct ring_message *message = f->queue.first, *next; message != NULL && message->sent_at > 0; message = next) {
        const struct flowing_event *event = flowing_event_of(message);
        next = message->next;
        if (event->is_query || event->repeats >= limit || event->ltime + turn->options->event_buffer < clock) {
            flowing_drop(f, turn, message);
        }
    }
}

/*
 * In a large cluster few nodes know which members take no offers. So each node asks its successors with the first repeat, and sends the
 * later repeats as copies to those that have not said that they take offers.
 */
static void repeat_to_links(const struct event_flow *f, const struct ring_load *load, const struct membership *b, struct turn *turn)
{
    for (uint32_t i = 0; i < f->links.count; i++) {
        if (takes_offers(&b->members, f->links.slots[i])) {
            continue;
        }
        if (flowing_event_of(load->fresh)->repeats == 0) {
            offer_load(load, b, turn, f->links.slots[i], EVENT_OFFER_ASKING);
        } else {
            ring_queue_send(load, b, turn, f->links.slots[i]);
        }
    }
}

static bool was_sent_by(const struct ring_message *message, uint64_t at)
{
    return message != NULL && message->sent_at > 0 && message->sent_at <= at;
}

void unnumbered_repeat(struct event_flow *f, const struct membership *b, struct turn *turn, const uint32_t *slots, uint32_t count,
                       uint64_t settled_at)
{
    bool makes_offers = flowing_makes_offers(turn->options);
    for (uint32_t i = 0; i < count; i++) {
        struct ring_message *from = was_sent_by(f->repeated, settled_at) ? f->repeated : f->queue.first;
        if (!was_sent_by(from, settled_at)) {
            return;
        }

        struct ring_load load = flowing_load(from, b, turn, settled_at);
        if (makes_offers && (only_offers(turn) || takes_offers(&b->members, slots[i]))) {
            offer_load(&load, b, turn, slots[i], EVENT_OFFER_PLAIN);
        } else {
            ring_queue_send(&load, b, turn, slots[i]);
        }
        if (i == 0 && makes_offers && !conditions_hold(turn, WHEN_SMALL)) {
            repeat_to_links(f, &load, b, turn);
        }

        for (struct ring_message *message = load.fresh; message != load.end; message = message->next) {
            flowing_event_of(message)->repeats++;
        }
        f->repeated = load.end;
    }
}
