/* SPDX-License-Identifier: MIT
 *
 * See streams.h. This file is the transport: it hands what the host reports to the conversation's purpose.
 */
#include "core/streams/streams.h"

#include "core/base/loopback.h"
#include "core/streams/answers.h"
#include "core/streams/cluster_check.h"
#include "core/streams/conversations.h"
#include "core/streams/join.h"
#include "core/streams/link_streams.h"
#include "core/streams/stream_slots.h"
#include "core/spread/packing.h"

#define KEY_MISSING "no installed keys could decrypt the message: the cluster may have a newer key"
#define REQUEST_USUAL_BYTES (64u << 10)
#define REQUEST_BYTE_US 64 /* on a link of 128 kbit/s */

void streams_start(struct streams *s, struct turn *turn)
{
    link_streams_init(s, turn);
    s->push_pull.kind = TIMER_PUSH_PULL;
    if (turn->options->push_pull_interval_ms > 0) {
        timers_set(turn->timers, &s->push_pull, turn->now + rng_below(turn->rng, turn_ms(turn->options->push_pull_interval_ms)));
    }
}

void streams_deinit(struct streams *s, const struct hearsay_allocator *memory)
{
    conversations_deinit(s, s->pool, memory);
    buffer_deinit(&s->handout);
    buffer_deinit(&s->report);
    buffer_deinit(&s->local_state);
    join_forget_all(s, memory);
}

static const char *unreachable_text(const struct streams *s, const struct conversation *c)
{
    const struct members *m = &s->membership->members;
    if (loopback_contains(members_address(m, m->self)) && !loopback_contains(&c->address)) {
        return "the address is unreachable from loopback, where a node stays unless it has a key or another bind address";
    }
    return "the address is unreachable: there is no route to it, its host is down, or a firewall rejects it";
}

static const char *close_text(const struct streams *s, enum hearsay_close how, const struct conversation *c)
{
    switch (how) {
    case HEARSAY_CLOSE_REFUSED:
        return "connection refused: nobody listens there";
    case HEARSAY_CLOSE_RESET:
        return "connection reset: the other side is too busy, or has another label";
    case HEARSAY_CLOSE_TIMEOUT:
        return c->stage == STAGE_CONNECTING ? "no connection in time" : "no answer in time";
    case HEARSAY_CLOSE_UNREACHABLE:
        return unreachable_text(s, c);
    case HEARSAY_CLOSE_END:
        break;
    }
    return "closed without an answer: too busy, another label, or incompatible versions";
}

static void end(struct streams *s, struct turn *turn, struct conversation *c, struct conversation_failure failure)
{
    if (c->purpose != NULL && c->purpose->on_failure != NULL) {
        c->purpose->on_failure(s, turn, c, &failure);
    } else {
        conversation_drop(s, turn, c, !failure.is_closed);
    }
}

static void failed(struct streams *s, struct turn *turn, struct conversation *c, const char *text)
{
    end(s, turn, c, (struct conversation_failure){.text = text});
}

void streams_on_closed(struct streams *s, struct turn *turn, uint32_t id, enum hearsay_close how)
{
    struct conversation *c = conversation_find(s, id);
    if (c != NULL && c->stage != STAGE_WAITING) {
        enum join_fault fault = how == HEARSAY_CLOSE_REFUSED ? JOIN_FAULT_REFUSED : JOIN_FAULT_OTHER;
        end(s, turn, c, (struct conversation_failure){.text = close_text(s, how, c), .is_closed = true, .how = how, .fault = fault});
    }
}

uint32_t streams_accept(struct streams *s, struct turn *turn, const struct hearsay_address *from)
{
    const struct hearsay_options *o = turn->options;
    if (!stream_slots_have_room(s, turn, from) || s->open_in + s->open_out >= o->streams_max) {
        turn->counters->drop_stream_limit++;
        return 0;
    }
    struct conversation *c = conversation_add(s, turn, NULL, from);
    if (c == NULL) {
        return 0;
    }
    c->stage = STAGE_TALKING;
    c->is_open = true;
    c->moved_at = turn->now;
    c->began_at = turn->host_now;
    s->open_in++;
    turn->counters->streams_in++;
    timers_set(turn->timers, &c->timer, turn->now + turn_ms(o->stream_timeout_ms));
    return c->timer.number;
}

void streams_on_connected(struct streams *s, struct turn *turn, uint32_t id)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL || c->stage != STAGE_CONNECTING) {
        return;
    }
    if (phase_is_silent(turn->lifecycle->phase) || !turn_allows(turn, &c->address)) {
        failed(s, turn, c, phase_is_silent(turn->lifecycle->phase) ? BELONGING_EVICTED : BELONGING_NETWORK);
        return;
    }
    c->stage = STAGE_TALKING;
    c->moved_at = turn->now;
    c->purpose->on_connected(s, turn, c);
}

void streams_on_timer(struct streams *s, struct turn *turn, uint32_t id)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL) {
        return;
    }
    if (c->stage == STAGE_WAITING) {
        conversation_begin(s, turn, c);
        return;
    }
    if (!c->is_ping && !c->has_frames && c->stage == STAGE_TALKING) { /* lists are large */
        packing_note_size(turn, &c->address, SIZE_MAX);
    }
    turn->counters->drop_stream_timeout += !c->is_ping && !(c->has_frames && c->stage == STAGE_TALKING);
    failed(s, turn, c, close_text(s, HEARSAY_CLOSE_TIMEOUT, c));
}

/* The wire has only a text for it. memberlist begins the one about keys with a capital or without. */
static enum join_fault fault_of_refusal(const char *text)
{
    if (text[0] != 0 && bytes_equal(bytes_of_string(text + 1), bytes_of_string(answers_fault_text(ENVELOPE_CIPHER) + 1))) {
        return JOIN_FAULT_KEY;
    }
    if (bytes_equal(bytes_of_string(text), bytes_of_string(CLUSTER_CHECK_OWN))) {
        return JOIN_FAULT_OWN;
    }
    return bytes_equal(bytes_of_string(text), bytes_of_string(BELONGING_OTHER)) ? JOIN_FAULT_CLUSTER : JOIN_FAULT_OTHER;
}

static void hear_answer(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body)
{
    char text[256] = "the other side reported an error";
    struct message m;
    struct push_pull theirs;
    if (body.data[0] == MESSAGE_ERROR) {
        if (message_decode(body, &m) && m.error.size > 0) {
            bytes_to_text(text, sizeof text, m.error);
        }
        end(s, turn, c, (struct conversation_failure){.text = text, .is_refusal = true, .fault = fault_of_refusal(text)});
    } else if (c->purpose->on_answer != NULL) {
        c->purpose->on_answer(s, turn, c, body);
    } else if (push_pull_read(body, &theirs)) {
        c->purpose->on_list(s, turn, c, &theirs);
    } else {
        turn->counters->drop_stream_bad++;
        failed(s, turn, c, "the answer makes no sense");
    }
}

static void hear_bytes(struct streams *s, struct turn *turn, uint32_t id, struct hearsay_bytes bytes)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL || c->stage != STAGE_TALKING) {
        return;
    }
    if (phase_is_silent(turn->lifecycle->phase) && c->has_frames) {
        failed(s, turn, c, BELONGING_EVICTED);
        return;
    }
    if (c->is_held) {
        c->purpose->on_answer(s, turn, c, bytes);
        return;
    }
    if (c->has_frames) {
        link_streams_on_bytes(s, turn, c, bytes);
        return;
    }
    switch (stream_reader_feed(&c->reader, bytes)) {
    case STREAM_MORE:
        conversation_on_progress(turn, c, bytes.size, turn_ms(turn->options->stream_timeout_ms));
        return;
    case STREAM_FRAMES:
        if (c->is_inbound && s->listener_count > 0 && !lifecycle_is_closed(turn->lifecycle) && turn_allows(turn, &c->address)) {
            link_streams_accept(s, turn, c);
        } else {
            turn->counters->drop_store_stranger++;
            failed(s, turn, c, "the answer makes no sense");
        }
        return;
    case STREAM_BAD:
        turn->counters->drop_stream_bad++;
        answers_count_fault(turn->counters, c->reader.fault);
        refusals_note(&s->refusals, turn, &c->address, c->reader.fault);
        if (c->is_inbound) {
            answers_refuse(turn, id, c->reader.fault, c->reader.was_encrypted);
        }
        if (c->reader.fault == ENVELOPE_CIPHER) {
            end(s, turn, c, (struct conversation_failure){.text = KEY_MISSING, .fault = JOIN_FAULT_KEY});
        } else {
            failed(s, turn, c, answers_fault_text(c->reader.fault));
        }
        return;
    case STREAM_WHOLE:
        break;
    }
    struct buffer body = stream_reader_take_body(&c->reader); /* ours: what follows may end the conversation */
    if (!c->is_inbound) {
        hear_answer(s, turn, c, buffer_bytes(&body));
    } else {
        if (cluster_check_is_welcome(s, turn, c, buffer_bytes(&body))) {
            answers_to(s, turn, c, buffer_bytes(&body));
        }
        if (!c->is_held) {
            conversation_drop(s, turn, c, true);
        }
    }
    buffer_deinit(&body);
}

/* The system takes up to about LINKS_WINDOW bytes at once, and does not tell when they arrive. So the answer to a large request gets the
 * time that these need on a slow link. */
static uint64_t answer_patience_us(const struct turn *turn, const struct conversation *c)
{
    uint64_t unseen = c->queued < LINKS_WINDOW ? c->queued : LINKS_WINDOW;
    return turn_ms(turn->options->stream_timeout_ms) + (unseen > REQUEST_USUAL_BYTES ? (unseen - REQUEST_USUAL_BYTES) * REQUEST_BYTE_US : 0);
}

void streams_on_taken(struct streams *s, struct turn *turn, uint32_t id, size_t size)
{
    struct conversation *c = conversation_find(s, id);
    if (c != NULL && c->has_frames) {
        link_streams_on_taken(s, turn, id, size);
    } else if (c != NULL && size > REQUEST_USUAL_BYTES) {
        c->queued = size;
        conversation_on_progress(turn, c, size, answer_patience_us(turn, c));
    }
}

void streams_on_unsent(struct streams *s, struct turn *turn, uint32_t id, uint64_t size)
{
    struct conversation *c = conversation_find(s, id);
    if (c != NULL && c->has_frames) {
        link_streams_on_unsent(s, turn, id, size);
    } else if (c != NULL && c->stage == STAGE_TALKING) {
        conversation_on_progress(turn, c, size < c->unsent ? c->unsent - size : 0, answer_patience_us(turn, c));
        c->unsent = size;
    }
}

void streams_on_bytes(struct streams *s, struct turn *turn, uint32_t id, struct hearsay_bytes bytes)
{
    hear_bytes(s, turn, id, bytes);
    if (!stream_slots_holds_bytes(conversation_find(s, id))) {
        return; /* the sum has not grown */
    }
    for (struct conversation *c; (c = stream_slots_over_budget(s)) != NULL;) {
        turn->counters->drop_stream_limit++;
        failed(s, turn, c, "too many large messages arrive at once: try again");
    }
}
