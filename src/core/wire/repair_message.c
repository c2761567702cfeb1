/* SPDX-License-Identifier: MIT
 *
 * See repair_message.h.
 */
#include "core/wire/repair_message.h"

#include "core/wire/message.h"
#include "core/wire/serf_message.h"

static const uint8_t repair_opening[] = {MESSAGE_SUSPECT, 0x81, 0xa6, 'R', 'e', 'p', 'a', 'i', 'r', 0xda};

void repair_message_encode(struct writer *w, enum repair_kind kind, struct hearsay_bytes body)
{
    writer_put(w, repair_opening, sizeof repair_opening);
    writer_u16(w, (uint16_t)(1 + body.size));
    writer_u8(w, (uint8_t)kind);
    writer_put(w, body.data, body.size);
}

bool repair_message_decode(struct hearsay_bytes message, struct repair_message *out)
{
    if (message.size < REPAIR_MESSAGE_HEAD || !bytes_same(message.data, repair_opening, sizeof repair_opening)) {
        return false;
    }
    *out = (struct repair_message){.kind = message.data[REPAIR_MESSAGE_HEAD - 1],
                                   .body = bytes_of(message.data + REPAIR_MESSAGE_HEAD, message.size - REPAIR_MESSAGE_HEAD)};
    return bytes_get_u16(message.data + sizeof repair_opening) == 1 + out->body.size && out->body.size <= REPAIR_MESSAGE_BODY_MAX;
}

void repair_message_put_position(struct writer *w, const struct repair_position *position)
{
    writer_u8(w, position->history);
    writer_u64(w, position->life);
    writer_u64(w, position->end);
    writer_u32(w, position->age_ms);
    writer_u8(w, (uint8_t)position->sender.size);
    writer_put(w, position->sender.data, position->sender.size);
}

bool repair_message_next_position(struct reader *r, struct repair_position *position)
{
    position->history = reader_u8(r);
    position->life = reader_u64(r);
    position->end = reader_u64(r);
    position->age_ms = reader_u32(r);
    position->sender = reader_take(r, reader_u8(r));
    return !r->is_bad && position->history <= 1 && position->life != 0 && position->end <= SERF_NUMBER_MAX && position->sender.size > 0;
}
