/* SPDX-License-Identifier: MIT
 *
 * Walks over the fields of one protobuf message, without a schema and without allocating. Alertmanager and dskit write their states so.
 */
#ifndef HEARSAY_CLI_PROTOBUF_H
#define HEARSAY_CLI_PROTOBUF_H

#include "core/base/cursor.h"

struct protobuf_field {
    uint32_t number;
    uint64_t value;             /* of a varint */
    struct hearsay_bytes bytes; /* of what has a length */
};

/* Takes a varint, and so many bytes. */
static inline struct hearsay_bytes protobuf_take_sized(struct reader *r)
{
    uint64_t size = reader_varint(r);
    if (size > reader_left(r)) {
        r->is_bad = true;
        return (struct hearsay_bytes){NULL, 0};
    }
    return reader_take(r, (size_t)size);
}

/* False at the end, or if the bytes are no protobuf (is_bad). */
static inline bool protobuf_next(struct reader *r, struct protobuf_field *f)
{
    enum { VARINT = 0, FIXED_64 = 1, SIZED = 2, FIXED_32 = 5 };
    if (reader_left(r) == 0) {
        return false;
    }

    uint64_t tag = reader_varint(r);
    *f = (struct protobuf_field){.number = tag >> 3 <= UINT32_MAX ? (uint32_t)(tag >> 3) : 0};
    switch (tag & 7) {
    case VARINT:
        f->value = reader_varint(r);
        break;
    case FIXED_64:
        (void)reader_take(r, 8);
        break;
    case SIZED:
        f->bytes = protobuf_take_sized(r);
        break;
    case FIXED_32:
        (void)reader_take(r, 4);
        break;
    default:
        r->is_bad = true;
    }
    r->is_bad |= f->number == 0;
    return !r->is_bad;
}

#endif
