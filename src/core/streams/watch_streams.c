/* SPDX-License-Identifier: MIT
 *
 * See watch_streams.h. Strangers get no connection held open and nobody checked: who asks must be a member, and ask from where it is.
 */
#include "core/streams/watch_streams.h"

#include "core/streams/answers.h"
#include "core/streams/conversations.h"
#include "core/membership/watch_words.h"

/* ---- ours ------------------------------------------------------------------------------------------------------------------------ */

/* It costs a descriptor and little memory, for any time. */
static void keep(struct streams *s, struct turn *turn, struct conversation *c)
{
    c->is_held = true;
    *(c->purpose == PURPOSE_ANSWER ? &s->open_in : &s->open_out) -= 1; /* exchanges keep their places */
    timers_cancel(turn->timers, &c->timer);
    stream_reader_deinit(&c->reader);
    stream_reader_init(&c->reader, turn->envelope, false);
}

void watch_streams_on_connected(struct streams *s, struct turn *turn, struct conversation *c)
{
    uint32_t abilities = c->holds ? HEARSAY_WIRE_VERSION | WATCH_HOLDS : 0;
    answers_send_ping(s, turn, c->timer.number, c->target, c->sequence, abilities);
    watch_on_connected(s->watch, turn, c->timer.number);
}

void watch_streams_on_answer(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body)
{
    struct message m;
    if (c->holds && message_decode(body, &m) && m.type == MESSAGE_ACK && (m.ack.abilities & WATCH_HOLDS) != 0) {
        keep(s, turn, c);
        watch_on_held(s->watch, c->timer.number);
    } else {
        watch_on_declined(s->watch, turn, c->timer.number);
        conversation_drop(s, turn, c, true);
    }
}

/* ---- others' --------------------------------------------------------------------------------------------------------------------- */

/* The member of this name, if the sender is where it is. */
static uint32_t who_asks(const struct streams *s, struct hearsay_bytes name, const struct hearsay_address *from, bool any_port)
{
    const struct members *m = &s->membership->members;
    uint32_t slot = members_find(m, name);
    if (!s->watch->is_on || slot == MEMBERS_NONE || slot == m->self || members_at(m, slot)->place == MEMBERS_NONE) {
        return MEMBERS_NONE;
    }
    struct hearsay_address place = *members_address(m, slot);
    place.port = any_port ? from->port : place.port;
    return address_same_place(&place, from) ? slot : MEMBERS_NONE;
}

bool watch_streams_hold(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body)
{
    struct message m;
    if (body.data[0] != MESSAGE_PING || !message_decode(body, &m) || (m.ping.abilities & WATCH_HOLDS) == 0) {
        return false;
    }
    uint32_t slot = who_asks(s, m.ping.source_node, &c->address, true);
    if (slot == MEMBERS_NONE || !watch_on_hold(s->watch, slot, c->timer.number)) {
        return false;
    }
    answers_send_ack(turn, c->timer.number, m.ping.sequence, HEARSAY_WIRE_VERSION | WATCH_HOLDS);
    keep(s, turn, c);
    return true;
}

bool watch_streams_on_request(struct streams *s, struct turn *turn, const struct message_indirect_ping *request,
                              const struct hearsay_address *from)
{
    const struct members *m = &s->membership->members;
    uint32_t slot = members_find(m, request->node);
    if ((request->abilities & WATCH_ASKS_CHECK) == 0) {
        return false;
    }
    if (who_asks(s, request->source_node, from, false) != MEMBERS_NONE && slot != MEMBERS_NONE &&
        address_same_place(members_address(m, slot), &request->target)) {
        connection_check_answer(&s->watch->checks, turn, slot, from, request->sequence);
    }
    return true;
}
