/* SPDX-License-Identifier: MIT
 *
 * See envelope.h. Which layer goes around which is the business of packet.c and stream.c.
 */
#include "core/wire/envelope.h"

#include "core/base/check.h"
#include "core/base/cursor.h"
#include "core/wire/frames.h"
#include "core/wire/lzw.h"
#include "core/wire/msgpack.h"
#include "core/wire/snappy.h"

enum { NONCE = 12, TAG = 16, HEAD = 1 + NONCE, BLOCK = 16 };
enum { ALGORITHM_LZW, ALGORITHM_SNAPPY };

size_t envelope_overhead(const struct envelope *e)
{
    size_t label = e->label_size > 0 ? 2u + e->label_size : 0;
    if (!envelope_encrypts(e)) {
        return label;
    }
    return label + HEAD + TAG + (e->encryption_version == 0 ? BLOCK : 0);
}

static struct hearsay_bytes key_at(const struct envelope *e, size_t index)
{
    return bytes_of(e->keys[index].bytes, e->keys[index].size);
}

bool envelope_seal(const struct envelope *e, struct hearsay_bytes aad, struct hearsay_bytes plain, struct buffer *out)
{
    CHECK(e->key_count > 0 && e->encryption_version <= 1);
    size_t pad = e->encryption_version == 0 ? BLOCK - plain.size % BLOCK : 0;
    size_t padded = plain.size + pad, block = HEAD + padded + TAG;
    if (!buffer_reserve(out, block + (pad > 0 ? padded : 0))) { /* the padded text stands behind the block for a moment */
        return false;
    }
    uint8_t *at = out->data + out->size;
    at[0] = e->encryption_version;
    e->cipher.nonce(e->cipher.context, at + 1);
    if (pad > 0) {
        bytes_copy(at + block, plain.data, plain.size);
        memset(at + block + plain.size, (int)pad, pad);
        plain = bytes_of(at + block, padded);
    }
    e->cipher.seal(e->cipher.context, key_at(e, 0), at + 1, aad, plain, at + HEAD);
    if (e->sealed != NULL) {
        ++*e->sealed;
    }
    out->size += block;
    return true;
}

/* Bytes of padding at the end of plain, or 0 when it is no PKCS7. */
static size_t padding_of(const uint8_t *plain, size_t size)
{
    size_t pad = size > 0 ? plain[size - 1] : 0;
    if (pad < 1 || pad > BLOCK || pad > size || size % BLOCK != 0) {
        return 0;
    }
    for (size_t i = size - pad; i < size; i++) {
        if (plain[i] != pad) {
            return 0;
        }
    }
    return pad;
}

enum envelope_fault envelope_open(const struct envelope *e, struct hearsay_bytes aad, struct hearsay_bytes block, struct buffer *out)
{
    size_t least = HEAD + TAG + (block.size > 0 && block.data[0] == 0 ? BLOCK : 0);
    if (e->key_count == 0 || block.size < least || block.data[0] > 1) {
        return ENVELOPE_CIPHER;
    }
    size_t size = block.size - HEAD - TAG;
    if (!buffer_reserve(out, size + 1)) { /* so that even an empty text has a place */
        return ENVELOPE_NO_MEMORY;
    }
    struct hearsay_bytes sealed = bytes_of(block.data + HEAD, block.size - HEAD);
    uint8_t *plain = out->data + out->size;
    for (size_t i = 0; i < e->key_count; i++) {
        if (!e->cipher.open(e->cipher.context, key_at(e, i), block.data + 1, aad, sealed, plain)) {
            continue;
        }
        if (block.data[0] == 0) {
            size_t pad = padding_of(plain, size);
            if (pad == 0) {
                return ENVELOPE_CIPHER;
            }
            size -= pad;
        }
        out->size += size;
        return ENVELOPE_OK;
    }
    return ENVELOPE_CIPHER;
}

bool envelope_may_be_gossip(struct hearsay_bytes in, bool is_stream)
{
    if (in.size < 2) {
        return false;
    }
    uint8_t type = in.data[0], next = in.data[1];
    if (type == MESSAGE_LABEL || (type <= MESSAGE_ERROR && ((next & 0xf0) == 0x80 || next == 0xde))) { /* a msgpack map follows */
        return true;
    }
    if (is_stream) { /* a length of four bytes follows */
        return (type == MESSAGE_ENCRYPT || frames_carry(type)) && next <= 1;
    }
    return type == MESSAGE_COMPOUND || type == MESSAGE_USER || type == MESSAGE_CRC || (type <= 1 && in.size >= HEAD + TAG);
}

bool envelope_admits(const struct envelope *e, struct hearsay_bytes label)
{
    bool is_known = bytes_equal(label, bytes_of(e->label, e->label_size));
    return is_known || (e->skip_label_check && (label.size == 0 || e->label_size == 0));
}

void envelope_hear(struct envelope *e, struct hearsay_bytes label)
{
    if (e->skip_label_check && label.size > 0 && label.size <= HEARSAY_LABEL_MAX) {
        e->heard.size = (uint8_t)label.size;
        memcpy(e->heard.bytes, label.data, label.size);
    }
}

enum envelope_fault envelope_open_from(const struct envelope *e, struct hearsay_bytes label, struct hearsay_bytes head, struct hearsay_bytes block,
                                       struct buffer *out)
{
    struct hearsay_bytes labels[] = {label.size > 0 ? label : bytes_of(e->label, e->label_size), bytes_of(NULL, 0),
                                     bytes_of(e->heard.bytes, e->heard.size)};
    unsigned count = e->skip_label_check && label.size == 0 ? 3 : 1; /* an answer has no label, nor what was relieved of it */
    enum envelope_fault fault = ENVELOPE_CIPHER;
    for (unsigned i = 0; i < count && fault == ENVELOPE_CIPHER; i++) {
        uint8_t aad[8 + HEARSAY_LABEL_MAX];
        CHECK(head.size <= 8);
        bytes_copy(aad, head.data, head.size);
        bytes_copy(aad + head.size, labels[i].data, labels[i].size);
        fault = envelope_open(e, bytes_of(aad, head.size + labels[i].size), block, out);
    }
    return fault;
}

/* `09` {Algo: 0, Buf: …}: the head of Buf has 1, 3 or 5 bytes, which is known only afterwards. Most have 3. */
bool envelope_compress(struct hearsay_bytes in, struct buffer *out)
{
    static const uint8_t head[] = {0x09, 0x82, 0xa4, 'A', 'l', 'g', 'o', 0x00, 0xa3, 'B', 'u', 'f'};
    size_t before = out->size, start = before + sizeof head + 3;
    if (!buffer_append(out, NULL, sizeof head + 3) || !lzw_compress(in, out) || !buffer_reserve(out, 2)) {
        out->size = before;
        return false;
    }
    size_t size = out->size - start;
    size_t moved = before + sizeof head + (size < 32 ? 1 : size <= UINT16_MAX ? 3 : 5);
    if (moved != start) {
        memmove(out->data + moved, out->data + start, size);
    }
    struct writer w = writer_of(out->data + before, moved - before);
    writer_put(&w, head, sizeof head);
    if (size < 32) {
        writer_u8(&w, (uint8_t)(0xa0 | size));
    } else if (size <= UINT16_MAX) {
        writer_u8(&w, 0xda);
        writer_u16(&w, (uint16_t)size);
    } else {
        writer_u8(&w, 0xdb);
        writer_u32(&w, (uint32_t)size);
    }
    CHECK(!w.is_full && size <= UINT32_MAX);
    out->size = moved + size;
    return true;
}

enum envelope_fault envelope_decompress(struct hearsay_bytes in, size_t limit, struct buffer *out)
{
    struct reader r = reader_of(in);
    struct hearsay_bytes compressed = {NULL, 0};
    uint8_t algorithm = 0;
    if (!FIELDS_READ(&r, INTO("Algo", &algorithm), INTO("Buf", &compressed)) || algorithm > ALGORITHM_SNAPPY) {
        return ENVELOPE_LZW;
    }
    size_t before = out->size;
    bool lacks_memory = algorithm == ALGORITHM_SNAPPY ? snappy_decompress(compressed, limit, out) == SNAPPY_NO_MEMORY
                                                      : lzw_decompress(compressed, limit, out) == LZW_NO_MEMORY;
    if (lacks_memory) {
        return ENVELOPE_NO_MEMORY;
    }
    return out->size > before ? ENVELOPE_OK : ENVELOPE_LZW; /* both append nothing if they fail */
}
