/* SPDX-License-Identifier: MIT
 *
 * Decompresses Snappy, so that hearsay can read Grafana's messages without a library in the core. A block is the original's size and
 * then elements. Each element is a literal, or a copy of earlier output.
 */
#include "core/wire/snappy.h"

#include "core/base/cursor.h"

#define GROWTH_MAX 22         /* the highest ratio of compression: 3 bytes can expand to 64 */
#define LITERAL_IN_TAG_MAX 59 /* longer literals have their length behind the tag */

enum { LITERAL, COPY_1, COPY_2, COPY_4 };

static uint64_t little_endian(struct reader *r, unsigned size)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < size; i++) {
        value |= (uint64_t)reader_u8(r) << (8 * i);
    }
    return value;
}

static bool put_literal(struct reader *r, unsigned in_tag, struct writer *w)
{
    uint64_t length = in_tag;
    if (in_tag > LITERAL_IN_TAG_MAX) {
        length = little_endian(r, in_tag - LITERAL_IN_TAG_MAX);
    }
    if (length >= reader_left(r)) {
        return false;
    }

    struct hearsay_bytes literal = reader_take(r, (size_t)length + 1);
    writer_put(w, literal.data, literal.size);
    return !w->is_full;
}

/* A copy may overlap what it writes, so it goes byte by byte. */
static bool put_copy(uint64_t distance, size_t length, struct writer *w)
{
    if (distance == 0 || distance > w->size || length > w->capacity - w->size) {
        return false;
    }

    for (; length > 0; length--, w->size++) {
        w->data[w->size] = w->data[w->size - (size_t)distance];
    }
    return true;
}

static bool put_element(struct reader *r, struct writer *w)
{
    uint8_t tag = reader_u8(r);
    unsigned in_tag = tag >> 2U;

    switch (tag & 3U) {
    case LITERAL:
        return put_literal(r, in_tag, w);
    case COPY_1:
        return put_copy((in_tag >> 3U) << 8U | reader_u8(r), 4 + (in_tag & 7U), w);
    case COPY_2:
        return put_copy(little_endian(r, 2), in_tag + 1, w);
    default:
        return put_copy(little_endian(r, 4), in_tag + 1, w);
    }
}

enum snappy_result snappy_decompress(struct hearsay_bytes in, size_t limit, struct buffer *out)
{
    struct reader r = reader_of(in);
    uint64_t size = reader_varint(&r);
    if (r.is_bad || size > (uint64_t)reader_left(&r) * GROWTH_MAX) {
        return SNAPPY_BROKEN;
    }
    if (size > limit) {
        return SNAPPY_TOO_LARGE;
    }
    if (!buffer_reserve(out, (size_t)size + 1)) { /* one spare byte, so that even an empty result has a buffer */
        return SNAPPY_NO_MEMORY;
    }

    struct writer w = writer_of(out->data + out->size, (size_t)size);
    while (reader_left(&r) > 0) {
        if (!put_element(&r, &w)) {
            return SNAPPY_BROKEN;
        }
    }
    if (r.is_bad || w.size != size) {
        return SNAPPY_BROKEN;
    }

    out->size += w.size;
    return SNAPPY_OK;
}
