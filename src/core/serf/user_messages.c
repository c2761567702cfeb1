/* SPDX-License-Identifier: MIT
 *
 * See user_messages.h.
 */
#include "core/serf/user_messages.h"

#include "core/serf/query_routes.h"
#include "core/turn/outbox.h"
#include "core/spread/rumors.h"

#define MESSAGES_REMEMBERED 256

static void tell_on(struct turn *turn, enum rumor_class class, struct hearsay_bytes payload, const struct hearsay_address *from)
{
    struct buffer message;
    static const uint8_t type = MESSAGE_USER;
    struct rumor_source source = {.from = from};
    buffer_init(&message, turn->memory);
    if (buffer_append(&message, &type, 1) && buffer_append(&message, payload.data, payload.size)) {
        rumors_add(turn, class, buffer_bytes(&message), source);
    } else {
        turn->counters->drop_no_memory++;
    }
    buffer_deinit(&message);
}

/* Plain personality: delivered and told on unless it was among the last seen. */
static void receive_raw(struct serf *s, struct turn *turn, struct hearsay_bytes payload, const struct hearsay_address *from)
{
    if (s->seen_messages == NULL) {
        s->seen_messages = memory_zeros(turn->memory, MESSAGES_REMEMBERED * sizeof *s->seen_messages);
        if (s->seen_messages == NULL) {
            turn->counters->drop_no_memory++;
            return;
        }
    }
    uint64_t hash = bytes_hash(payload, 3) | 1;
    for (uint32_t i = 0; i < MESSAGES_REMEMBERED; i++) {
        if (s->seen_messages[i] == hash) {
            turn->counters->drop_event_duplicate++;
            return;
        }
    }
    s->seen_messages[s->seen_next++ % MESSAGES_REMEMBERED] = hash;
    if (from != NULL) {
        struct hearsay_event event = {.type = HEARSAY_MESSAGE, .payload = payload};
        outbox_notify(turn->outbox, &event);
    }
    tell_on(turn, RUMOR_EVENT, payload, from);
}

void user_messages_receive(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes payload,
                           const struct hearsay_address *from)
{
    struct serf_message m;
    if (turn->options->personality != HEARSAY_SERF) {
        receive_raw(s, turn, payload, from);
        return;
    }
    if (!serf_message_decode(payload, &m)) {
        bool is_known = payload.size > 0 && payload.data[0] <= SERF_RELAY;
        *(is_known ? &turn->counters->drop_malformed : &turn->counters->drop_unknown_type) += 1;
        return;
    }
    switch (m.type) {
    case SERF_LEAVE:
    case SERF_JOIN:
        if (presence_on_intent(&s->presence, b, turn, m.type == SERF_LEAVE, &m.intent)) {
            tell_on(turn, RUMOR_INTENT, payload, from);
        }
        break;
    case SERF_USER_EVENT:
        events_hear(&s->events, turn, &m.user_event, payload, from);
        break;
    case SERF_QUERY:
        if (query_routes_receive(s, b, turn, &m.query)) {
            tell_on(turn, RUMOR_QUERY, payload, from);
        }
        break;
    case SERF_QUERY_RESPONSE:
        queries_on_response(&s->queries, turn, members_address(&b->members, b->members.self), &m.response);
        break;
    case SERF_RELAY:
        queries_relay(b, turn, &m.relay);
        break;
    default: /* has no place in a datagram */
        break;
    }
}

void user_messages_receive_alone(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes payload,
                                 const struct hearsay_address *from)
{
    if (turn->options->personality == HEARSAY_SERF) {
        user_messages_receive(s, b, turn, payload, from);
    } else {
        outbox_notify(turn->outbox, &(struct hearsay_event){.type = HEARSAY_MESSAGE, .payload = payload});
    }
}
