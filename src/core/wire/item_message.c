/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes the messages about items. The decoder checks the size of each body, so that src/core/items can read it without
 * further checks.
 */
#include "core/wire/item_message.h"

static bool body_fits_kind(const struct item_message *m)
{
    switch (m->kind) {
    case ITEM_MESSAGE_ANNOUNCE:
    case ITEM_MESSAGE_ANSWER:
        return m->body.size % ITEM_MESSAGE_ENTRY_BYTES == 0;
    case ITEM_MESSAGE_OPEN:
        return m->body.size == ITEM_MESSAGE_ID_BYTES;
    case ITEM_MESSAGE_OFFER:
        return m->body.size <= ITEM_MESSAGE_BITMAP_MAX;
    case ITEM_MESSAGE_HAVE:
    case ITEM_MESSAGE_WANT:
        return m->body.size % 2 == 0;
    default:
        return true;
    }
}

bool item_message_decode(struct hearsay_bytes in, struct item_message *m)
{
    struct reader r = reader_of(in);
    uint8_t type = reader_u8(&r);
    m->kind = reader_u8(&r);
    m->number = reader_u16(&r);
    m->name = reader_take(&r, reader_u8(&r));
    m->body = reader_take(&r, reader_left(&r));
    return !r.is_bad && type == ITEM_MESSAGE_TYPE && body_fits_kind(m);
}

void item_message_encode(struct writer *w, const struct item_message *m)
{
    writer_u8(w, ITEM_MESSAGE_TYPE);
    writer_u8(w, m->kind);
    writer_u16(w, m->number);
    writer_u8(w, (uint8_t)m->name.size);
    writer_put(w, m->name.data, m->name.size);
    writer_put(w, m->body.data, m->body.size);
}
