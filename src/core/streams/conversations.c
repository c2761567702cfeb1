/* SPDX-License-Identifier: MIT
 *
 * Opens, counts, times and closes the streams of conversations. A conversation without a stream waits for its timer. In this way a node
 * retries a busy peer, and starts the second exchange of a heal.
 */
#include "core/streams/conversations.h"

#include "core/base/search.h"
#include "core/turn/outbox.h"

/* A join waits this long before it tries again when too many streams are open. A much shorter wait would only poll more often, and a much
 * longer one would delay the join after a stream is free. */
#define CROWDED_US 100000u

void conversations_deinit(struct streams *s, struct hearsay_pool *pool, const struct hearsay_allocator *memory)
{
    while (s->first != NULL) {
        struct conversation *c = s->first;
        s->first = c->next;
        stream_reader_deinit(&c->reader);
        frames_deinit(&c->frames);
        pool_release(pool, c->target);
        memory_free(memory, c);
    }
    id_map_deinit(&s->by_id, memory);
}

struct conversation *conversation_find(struct streams *s, uint32_t id)
{
    return id_map_find(&s->by_id, id);
}

static void assign_stream_id(struct streams *s, struct conversation *c)
{
    do {
        s->last_id++;
    } while (s->last_id == 0 || conversation_find(s, s->last_id) != NULL); /* ids wrap around */
    c->timer.number = s->last_id;
    id_map_insert(&s->by_id, s->last_id, c);
}

static uint32_t *open_count_of(struct streams *s, const struct conversation *c)
{
    if (c->is_exempt) {
        return &s->open_exempt;
    }
    return c->is_inbound ? &s->open_in : &s->open_out;
}

struct conversation *conversation_add(struct streams *s, struct turn *turn, const struct purpose *purpose,
                                      const struct hearsay_address *address)
{
    struct conversation *c = id_map_reserve(&s->by_id, turn->memory) ? memory_zeros(turn->memory, sizeof *c) : NULL;
    if (c == NULL) {
        turn->counters->drop_no_memory++;
        return NULL;
    }

    assign_stream_id(s, c);
    c->purpose = purpose;
    c->address = c->first_address = *address;
    c->timer.kind = TIMER_STREAM;
    c->is_exempt = purpose != NULL && purpose->is_exempt;
    c->is_inbound = purpose == NULL;
    stream_reader_init(&c->reader, turn->envelope, c->is_inbound);
    LIST_PUSH(s->first, c);
    return c;
}

/* Releases the conversation's stream. has_stream: we end it and tell the host to close it; otherwise the host has closed it. */
static void hang_up(struct streams *s, struct turn *turn, struct conversation *c, bool has_stream)
{
    if (c->is_open) {
        if (!c->is_held) {
            *open_count_of(s, c) -= 1;
        }
        if (has_stream) {
            outbox_close_stream(turn->outbox, c->timer.number);
        }
    }
    c->is_open = false;

    id_map_remove(&s->by_id, c->timer.number);
    timers_cancel(turn->timers, &c->timer);
    stream_reader_deinit(&c->reader);
    frames_deinit(&c->frames);
}

void conversation_drop(struct streams *s, struct turn *turn, struct conversation *c, bool has_stream)
{
    hang_up(s, turn, c, has_stream);
    LIST_TAKE(s->first, c);
    pool_release(s->pool, c->target);
    memory_free(turn->memory, c);
}

void conversation_again(struct streams *s, struct turn *turn, struct conversation *c, uint64_t delay, bool has_stream)
{
    hang_up(s, turn, c, has_stream);
    assign_stream_id(s, c);
    c->stage = STAGE_WAITING;
    stream_reader_init(&c->reader, turn->envelope, false);
    timers_set(turn->timers, &c->timer, turn->now + delay);
}

void conversation_begin(struct streams *s, struct turn *turn, struct conversation *c)
{
    if (!c->is_exempt && s->open_in + s->open_out >= turn->options->streams_max) {
        turn->counters->drop_stream_limit++;
        if (c->purpose->waits_for_room) {
            conversation_again(s, turn, c, CROWDED_US, false);
        } else {
            conversation_drop(s, turn, c, false);
        }
        return;
    }

    struct hearsay_address address = address_normal(&c->address);
    c->stage = STAGE_CONNECTING;
    c->began_at = turn->host_now;
    c->is_open = true;
    *open_count_of(s, c) += 1;
    turn->counters->streams_out++;

    if (!c->is_ping) {
        timers_set(turn->timers, &c->timer, turn->now + turn_ms(turn->options->stream_timeout_ms) + turn->far_us);
    }
    outbox_open_stream(turn->outbox, &address, c->timer.number);
}

uint32_t conversation_ping(struct streams *s, struct turn *turn, const struct purpose *purpose, const struct identity *target,
                           uint32_t sequence, uint64_t until)
{
    struct conversation *c = conversation_add(s, turn, purpose, &target->address);
    if (c == NULL) {
        return 0;
    }

    uint32_t id = c->timer.number;
    c->target = pool_hold(target);
    c->sequence = sequence;
    c->is_ping = until != 0;
    if (c->is_ping) {
        timers_set(turn->timers, &c->timer, until);
    }

    conversation_begin(s, turn, c);
    return conversation_find(s, id) == NULL ? 0 : id;
}

uint32_t conversation_start(struct streams *s, struct turn *turn, const struct purpose *purpose, const struct identity *target)
{
    return conversation_ping(s, turn, purpose, target, 0, 0);
}

void conversation_on_progress(struct turn *turn, struct conversation *c, uint64_t bytes, uint64_t patience_us)
{
    bool catches_up = bytes >= (turn->now - c->moved_at) / LINKS_BYTE_US;
    c->moved_at = catches_up ? turn->now : c->moved_at + bytes * LINKS_BYTE_US;

    if (!c->is_ping && !c->is_held && c->moved_at + patience_us > c->timer.at) {
        timers_set(turn->timers, &c->timer, c->moved_at + patience_us);
    }
}

void conversation_exempt(struct streams *s, struct conversation *c)
{
    *open_count_of(s, c) -= 1;
    c->is_exempt = true;
    *open_count_of(s, c) += 1;
}

void conversation_on_hub(struct conversation *c)
{
    c->has_hub = true;
}

void conversation_redirect(struct conversation *c, const struct hearsay_address *address)
{
    c->address = *address;
}

void conversation_forget_target(struct streams *s, struct conversation *c)
{
    pool_release(s->pool, c->target);
    c->target = nullptr;
}

void conversation_hold(struct streams *s, struct turn *turn, struct conversation *c, const struct purpose *purpose)
{
    c->is_held = true;
    c->purpose = purpose;
    *open_count_of(s, c) -= 1;
    timers_cancel(turn->timers, &c->timer);
    stream_reader_deinit(&c->reader);
    stream_reader_init(&c->reader, turn->envelope, false);
}
