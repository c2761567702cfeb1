/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes the messages of replicated sets. One table says which fields each kind has, so the encoder and the decoder cannot
 * disagree.
 */
#include "core/wire/set_message.h"

enum { HAS_SENDER = 1, HAS_SHARD = 2, HAS_COMMON = 4, HAS_CUT = 8, HAS_ROOT = 16 };

static unsigned fields_of_kind(enum set_message_kind kind)
{
    static const uint8_t has[] = {
        [SET_MESSAGE_OFFER] = HAS_SENDER,
        [SET_MESSAGE_ROOT] = HAS_SENDER | HAS_SHARD | HAS_COMMON | HAS_CUT | HAS_ROOT,
        [SET_MESSAGE_NONE] = HAS_SENDER | HAS_SHARD,
        [SET_MESSAGE_OPEN] = HAS_SENDER | HAS_SHARD | HAS_COMMON | HAS_CUT,
        [SET_MESSAGE_ACCEPT] = HAS_CUT,
    };
    return kind < sizeof has ? has[kind] : 0;
}

bool set_message_get_shard(struct reader *r, struct set_shard *shard)
{
    shard->name = reader_u64(r);
    shard->first = reader_u64(r);
    shard->last = reader_u64(r);
    return !r->is_bad && shard->first <= shard->last;
}

void set_message_put_shard(struct writer *w, const struct set_shard *shard)
{
    writer_u64(w, shard->name);
    writer_u64(w, shard->first);
    writer_u64(w, shard->last);
}

bool set_message_get_row(struct reader *r, uint64_t *position, struct hearsay_bytes *content)
{
    *position = reader_u64(r);
    *content = reader_take(r, reader_u32(r));
    return !r->is_bad;
}

void set_message_put_row(struct writer *w, uint64_t position, struct hearsay_bytes content)
{
    writer_u64(w, position);
    writer_u32(w, (uint32_t)content.size);
    writer_put(w, content.data, content.size);
}

bool set_message_decode(struct hearsay_bytes in, struct set_message *m)
{
    struct reader r = reader_of(in);
    uint8_t type = reader_u8(&r);
    *m = (struct set_message){.kind = (enum set_message_kind)reader_u8(&r)};

    unsigned has = fields_of_kind(m->kind);
    if (has & HAS_SENDER) {
        m->sender = reader_take(&r, reader_u8(&r));
    }
    if ((has & HAS_SHARD) && !set_message_get_shard(&r, &m->shard)) {
        return false;
    }
    if (has & HAS_COMMON) {
        m->common_first = reader_u64(&r);
        m->common_last = reader_u64(&r);
    }
    if (has & HAS_CUT) {
        m->cut = reader_u64(&r);
    }
    if (has & HAS_ROOT) {
        m->clock = reader_u64(&r);
        m->root = reader_u64(&r);
    }

    m->body = reader_take(&r, reader_left(&r));
    return !r.is_bad && type == MESSAGE_SET && m->common_first <= m->common_last;
}

void set_message_encode(struct writer *w, const struct set_message *m)
{
    unsigned has = fields_of_kind(m->kind);
    writer_u8(w, MESSAGE_SET);
    writer_u8(w, (uint8_t)m->kind);

    if (has & HAS_SENDER) {
        writer_u8(w, (uint8_t)m->sender.size);
        writer_put(w, m->sender.data, m->sender.size);
    }
    if (has & HAS_SHARD) {
        set_message_put_shard(w, &m->shard);
    }
    if (has & HAS_COMMON) {
        writer_u64(w, m->common_first);
        writer_u64(w, m->common_last);
    }
    if (has & HAS_CUT) {
        writer_u64(w, m->cut);
    }
    if (has & HAS_ROOT) {
        writer_u64(w, m->clock);
        writer_u64(w, m->root);
    }

    writer_put(w, m->body.data, m->body.size);
}
