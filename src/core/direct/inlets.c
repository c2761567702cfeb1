/* SPDX-License-Identifier: MIT
 *
 * The receiving side of direct.h.
 */
#include "core/direct/direct.h"

#include "core/turn/outbox.h"

#define INLET_WINDOW (512u << 10)
#define INLETS_RESERVED_MAX (64u << 20) /* a message above the window waits until it fits in here */

struct inlet {
    struct inlet *next;
    uint32_t stream;
    uint64_t received, limit;
    size_t reserved;
    struct buffer record; /* the beginning of one */
    char from[HEARSAY_NAME_MAX + 1];
};

/* False if memory is out. */
static bool deliver_message(struct turn *turn, const char *from, struct hearsay_bytes message, bool is_reliable)
{
    uint64_t lost = turn->counters->drop_no_memory;
    struct hearsay_event event = {.type = HEARSAY_DIRECT_MESSAGE, .from = from, .payload = message, .is_ok = is_reliable};
    outbox_notify(turn->outbox, &event);
    turn->counters->direct_messages_in++;
    return lost == turn->counters->drop_no_memory;
}

/* The sender may be a member that this node has not heard of yet. */
static bool read_names(const struct direct *d, struct turn *turn, const struct direct_message *m, char *from)
{
    bool is_for_us = turn->options->personality == HEARSAY_SERF && members_find(d->members, m->to) == d->members->self;
    bytes_copy(from, m->from.data, m->from.size);
    turn->counters->drop_not_for_us += !is_for_us;
    return is_for_us;
}

void inlets_on_datagram(const struct direct *d, struct turn *turn, const struct direct_message *m)
{
    char from[HEARSAY_NAME_MAX + 1] = "";
    if (read_names(d, turn, m, from)) {
        (void)deliver_message(turn, from, m->bytes, false);
    }
}

static void acknowledge(struct direct *d, struct turn *turn, struct inlet *in)
{
    size_t size = in->record.size < DIRECT_RECORD_HEAD ? 0 : bytes_get_u32(in->record.data);
    if (size > INLET_WINDOW && in->reserved == 0 && d->reserved + size <= INLETS_RESERVED_MAX) {
        d->reserved += in->reserved = size;
    }
    if (!d->is_held && (size <= INLET_WINDOW || in->reserved > 0)) {
        in->limit = in->received + INLET_WINDOW;
    }
    struct direct_message ack = {.offset = in->received, .limit = in->limit, .is_crowded = d->links_in > DIRECT_LINKS_MANY(turn)};
    struct writer w = writer_of((uint8_t[DIRECT_HEAD_MAX]){0}, DIRECT_HEAD_MAX);
    ack.life = members_at(d->members, d->members->self)->identity->life;
    direct_message_encode(&w, true, &ack);
    links_send(turn, in->stream, writer_bytes(&w));
}

void inlets_resume(struct direct *d, struct turn *turn)
{
    for (struct inlet *in = d->inlets; in != NULL && !d->is_held; in = in->next) {
        if (in->limit < in->received + INLET_WINDOW) {
            acknowledge(d, turn, in);
        }
    }
}

void inlets_end(struct direct *d, struct turn *turn, uint32_t stream)
{
    for (struct inlet **at = &d->inlets, *in; (in = *at) != NULL;) {
        if (stream != 0 && in->stream != stream) {
            at = &in->next;
            continue;
        }
        *at = in->next;
        d->links_in--;
        d->reserved -= in->reserved;
        buffer_deinit(&in->record);
        memory_free(turn->memory, in);
    }
    inlets_resume(d, turn);
}

/* A sender has one link. What is still on its way on an earlier one must not come after newer messages. */
static struct inlet *find_or_add_inlet(struct direct *d, struct turn *turn, uint32_t stream, const struct direct_message *m)
{
    struct inlet *in = d->inlets;
    while (in != NULL && in->stream != stream && (m->to.size == 0 || !bytes_equal(bytes_of_string(in->from), m->from))) {
        in = in->next;
    }
    if (in != NULL && in->stream == stream) {
        return in;
    }
    struct inlet fresh = {.stream = stream, .record.memory = turn->memory};
    if (!read_names(d, turn, m, fresh.from)) {
        return NULL;
    }
    if (in != NULL) {
        links_close(turn, in->stream);
        inlets_end(d, turn, in->stream);
    }
    if (d->links_in >= DIRECT_LINKS_MAX(turn) || (in = memory_zeros(turn->memory, sizeof *in)) == NULL) {
        turn->counters->drop_stream_limit++;
        return NULL;
    }
    fresh.next = d->inlets;
    *in = fresh;
    d->links_in++;
    return d->inlets = in;
}

/* What remains gets a new buffer, so that a large one does not stay. */
static bool deliver_records(struct direct *d, struct turn *turn, struct inlet *in)
{
    struct reader r = reader_of(buffer_bytes(&in->record));
    bool is_good = true;
    while (is_good && reader_left(&r) >= DIRECT_RECORD_HEAD && (is_good = bytes_get_u32(r.at) <= HEARSAY_MESSAGE_MAX) &&
           reader_left(&r) - DIRECT_RECORD_HEAD >= bytes_get_u32(r.at)) {
        size_t size = reader_u64(&r) >> 32;
        is_good = deliver_message(turn, in->from, reader_take(&r, size), true);
    }
    if (r.at != in->record.data) {
        struct buffer rest = {.memory = turn->memory};
        is_good = is_good && buffer_append(&rest, r.at, reader_left(&r));
        buffer_deinit(&in->record);
        in->record = rest;
        d->reserved -= in->reserved;
        in->reserved = 0;
        inlets_resume(d, turn);
    }
    return is_good;
}

bool inlets_on_frame(struct direct *d, struct turn *turn, uint32_t stream, const struct direct_message *m)
{
    struct inlet *in = find_or_add_inlet(d, turn, stream, m);
    if (in == NULL || m->offset != in->received || m->bytes.size > in->limit - in->received ||
        !buffer_append(&in->record, m->bytes.data, m->bytes.size) || !deliver_records(d, turn, in)) {
        turn->counters->drop_stream_bad += in != NULL;
        return false;
    }
    in->received += m->bytes.size;
    acknowledge(d, turn, in);
    return true;
}
