/* SPDX-License-Identifier: MIT
 *
 * See frames.h. Bytes taken stay in front until more than half of the buffer is such, so that each byte is moved at most once or twice.
 */
#include "core/wire/frames.h"

#include "core/base/check.h"
#include "core/wire/crc.h"
#include "core/wire/message.h"

enum { PLAIN_HEAD = 9, SEALED_HEAD = 5, SEALED_LEAST = 29 };

void frames_init(struct frames *f, const struct envelope *e)
{
    *f = (struct frames){.envelope = e};
    buffer_init(&f->raw, e->memory);
    buffer_init(&f->opened, e->memory);
}

void frames_deinit(struct frames *f)
{
    CHECK(!f->is_lent);
    buffer_deinit(&f->raw);
    buffer_deinit(&f->opened);
}

void frames_inherit(struct frames *f, struct stream_reader *from)
{
    struct buffer empty = f->raw;
    f->raw = from->raw;
    from->raw = empty;
    stream_reader_deinit(from);
}

bool frames_feed(struct frames *f, struct hearsay_bytes bytes)
{
    CHECK(!f->is_lent);
    if (f->taken > 0 && f->taken >= f->raw.size / 2) {
        f->raw.size -= f->taken;
        memmove(f->raw.data, f->raw.data + f->taken, f->raw.size);
        f->taken = 0;
    }
    return buffer_append(&f->raw, bytes.data, bytes.size);
}

static enum stream_status bad(struct frames *f, enum envelope_fault fault)
{
    f->fault = fault;
    return STREAM_BAD;
}

static enum stream_status next_sealed(struct frames *f, struct hearsay_bytes in, struct hearsay_bytes *message)
{
    if (f->envelope->key_count == 0) {
        return bad(f, ENVELOPE_CIPHER);
    }
    if (in.size < SEALED_HEAD) {
        return STREAM_MORE;
    }
    uint32_t size = bytes_get_u32(in.data + 1);
    if (size < SEALED_LEAST || size > FRAMES_MAX) {
        return bad(f, size > FRAMES_MAX ? ENVELOPE_MALFORMED : ENVELOPE_CIPHER);
    }
    if (in.size - SEALED_HEAD < size) {
        return STREAM_MORE;
    }
    buffer_clear(&f->opened);
    enum envelope_fault fault = envelope_open_from(f->envelope, bytes_of(NULL, 0), bytes_of(in.data, SEALED_HEAD),
                                                   bytes_of(in.data + SEALED_HEAD, size), &f->opened);
    if (fault != ENVELOPE_OK) {
        return bad(f, fault);
    }
    f->taken += SEALED_HEAD + size;
    *message = buffer_bytes(&f->opened);
    return message->size > 0 && frames_carry(message->data[0]) ? STREAM_WHOLE : bad(f, ENVELOPE_UNKNOWN_TYPE);
}

static enum stream_status next_plain(struct frames *f, struct hearsay_bytes in, struct hearsay_bytes *message)
{
    if (f->envelope->key_count > 0 && f->envelope->verify_incoming) {
        return bad(f, ENVELOPE_PLAINTEXT);
    }
    if (in.size < PLAIN_HEAD) {
        return STREAM_MORE;
    }
    uint32_t size = bytes_get_u32(in.data + 1);
    if (size == 0 || size > STORE_MESSAGE_MAX) {
        return bad(f, ENVELOPE_MALFORMED);
    }
    if (in.size - PLAIN_HEAD < size) {
        return STREAM_MORE;
    }
    *message = bytes_of(in.data + PLAIN_HEAD, size);
    if (crc_of(*message) != bytes_get_u32(in.data + 5)) {
        return bad(f, ENVELOPE_CRC);
    }
    f->taken += PLAIN_HEAD + size;
    return STREAM_WHOLE;
}

static enum stream_status next(struct frames *f, struct hearsay_bytes *message)
{
    struct hearsay_bytes in = f->raw.data == NULL ? bytes_of(NULL, 0) : bytes_of(f->raw.data + f->taken, f->raw.size - f->taken);
    if (f->fault != ENVELOPE_OK) {
        return STREAM_BAD;
    }
    if (in.size == 0) {
        return STREAM_MORE;
    }
    switch (in.data[0]) {
    case MESSAGE_ENCRYPT:
        return next_sealed(f, in, message);
    case MESSAGE_STORE:
        return next_plain(f, in, message);
    default:
        return bad(f, ENVELOPE_UNKNOWN_TYPE);
    }
}

enum stream_status frames_next(struct frames *f, struct hearsay_bytes *message)
{
    enum stream_status status = next(f, message);
    f->is_lent = status == STREAM_WHOLE;
    return status;
}

void frames_return(struct frames *f)
{
    f->is_lent = false;
    buffer_deinit(&f->opened);
    if (f->taken == f->raw.size) { /* an idle stream holds no memory */
        buffer_deinit(&f->raw);
        f->taken = 0;
    }
}

/* ---- sending ------------------------------------------------------------------------------------------------------ */

bool frames_seal(const struct envelope *e, struct hearsay_bytes message, struct buffer *out)
{
    CHECK(message.size <= STORE_MESSAGE_MAX);
    if (envelope_encrypts(e)) {
        return stream_seal_packed(e, false, message, out);
    }
    size_t before = out->size;
    uint8_t head[PLAIN_HEAD] = {MESSAGE_STORE};
    bytes_put_u32(head + 1, (uint32_t)message.size);
    bytes_put_u32(head + 5, crc_of(message));
    bool is_good = buffer_append(out, head, sizeof head) && buffer_append(out, message.data, message.size);
    if (!is_good) {
        out->size = before;
    }
    return is_good;
}
