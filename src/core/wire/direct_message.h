/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes a program's messages to one member, in a datagram or in the frames of a link. internals/membership-wire.md has the
 * layout and what the fields mean.
 */
#ifndef HEARSAY_WIRE_DIRECT_MESSAGE_H
#define HEARSAY_WIRE_DIRECT_MESSAGE_H

#include "core/wire/message.h"

#define DIRECT_OPENING "\x03\x81\xa7Message\xda" /* a datagram begins like a suspicion, which other programs ignore */
#define DIRECT_RECORD_HEAD 8
#define DIRECT_HEAD_MAX (2 * HEARSAY_NAME_MAX + 24) /* of a message without its bytes */

/* The flags of an ack. */
enum direct_flag {
    DIRECT_CLOSE_IF_IDLE = 1, /* the receiver is short of descriptors */
    DIRECT_REFUSED = 2,       /* the receiver takes nothing beyond the offset */
    DIRECT_IN_LINE = 4,       /* the sender's message waits behind others, and that queue is moving */
    DIRECT_NEVER = 8          /* beside DIRECT_REFUSED: the receiver has the small core */
};

struct direct_message {
    struct hearsay_bytes from, to, bytes;
    uint64_t offset, limit; /* for the acks and the flow control of a link */
    uint32_t life;
    uint8_t flags;
};

static inline void direct_message_encode(struct writer *w, bool is_frame, const struct direct_message *m)
{
    if (is_frame) {
        writer_put(w, (const uint8_t[]){MESSAGE_DIRECT, m->flags}, 2);
        writer_u64(w, m->offset);
        writer_u64(w, m->limit);
        writer_u32(w, m->life);
    } else {
        writer_put(w, DIRECT_OPENING, sizeof DIRECT_OPENING - 1);
        writer_u16(w, (uint16_t)(2 + m->from.size + m->to.size + m->bytes.size));
    }

    writer_put(w, (const uint8_t[]){(uint8_t)m->from.size, (uint8_t)m->to.size}, 2);
    writer_put(w, m->from.data, m->from.size);
    writer_put(w, m->to.data, m->to.size);
    writer_put(w, m->bytes.data, m->bytes.size);
}

static inline bool direct_message_decode(struct hearsay_bytes in, bool is_frame, struct direct_message *m)
{
    struct reader r = reader_of(in);
    *m = (struct direct_message){0}; /* a datagram has only the names and the bytes */

    if (is_frame && reader_u8(&r) == MESSAGE_DIRECT) {
        m->flags = reader_u8(&r);
        m->offset = reader_u64(&r);
        m->limit = reader_u64(&r);
        m->life = reader_u32(&r);
    } else if (is_frame || !bytes_equal(reader_take(&r, sizeof DIRECT_OPENING - 1), bytes_of_string(DIRECT_OPENING)) ||
               reader_u16(&r) != in.size - sizeof DIRECT_OPENING - 1) {
        return false;
    }

    uint16_t sizes = reader_u16(&r);
    m->from = reader_take(&r, sizes >> 8);
    m->to = reader_take(&r, sizes & 0xff);
    m->bytes = reader_take(&r, reader_left(&r));
    return !r.is_bad;
}

#endif
