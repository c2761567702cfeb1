/* SPDX-License-Identifier: MIT
 *
 * See fields.h.
 */
#include "common/rpc/fields.h"

static inline void put_name(struct writer *w, const struct field *field)
{
    if (field->name_size < 32 && w->capacity - w->size > 32 && !w->is_full) {
        w->data[w->size++] = (uint8_t)(0xa0 | field->name_size);
        memcpy(w->data + w->size, field->name, field->name_size);
        w->size += field->name_size;
    } else {
        msgpack_put_raw(w, bytes_of(field->name, field->name_size));
    }
}

static void put_value(struct writer *w, const struct field *field)
{
    switch ((enum field_kind)field->kind) {
    case FIELD_UINT:
        msgpack_put_uint(w, field->number);
        break;
    case FIELD_INT:
        msgpack_put_int(w, field->integer);
        break;
    case FIELD_BOOL:
        msgpack_put_bool(w, field->number != 0);
        break;
    case FIELD_DOUBLE:
        msgpack_put_double(w, field->real);
        break;
    case FIELD_STR:
        msgpack_put_str(w, field->bytes);
        break;
    case FIELD_RAW:
        msgpack_put_raw(w, field->bytes);
        break;
    case FIELD_BIN:
        msgpack_put_bin(w, field->bytes);
        break;
    case FIELD_MAP:
        fields_write(w, field->fields);
        break;
    case FIELD_ARRAY:
        msgpack_put_array(w, field->count);
        writer_put(w, field->bytes.data, field->bytes.size);
        break;
    case FIELD_ENCODED:
        writer_put(w, field->bytes.data, field->bytes.size);
        break;
    case FIELD_JSON:
    case FIELD_NONE:
    case FIELD_END:
        break;
    }
}

void fields_write(struct writer *w, const struct field *fields)
{
    uint32_t count = 0;
    for (const struct field *f = fields; f->kind != FIELD_END; f++) {
        count += f->kind != FIELD_NONE;
    }
    msgpack_put_map(w, count);
    for (const struct field *f = fields; f->kind != FIELD_END; f++) {
        if (f->kind != FIELD_NONE) {
            put_name(w, f);
            put_value(w, f);
        }
    }
}

size_t fields_size(const struct field *fields)
{
    size_t size = 5;
    for (const struct field *f = fields; f->kind != FIELD_END; f++) {
        size += f->kind == FIELD_NONE ? 0 : 5 + f->name_size + 9;
        size += f->kind == FIELD_MAP ? fields_size(f->fields) : f->kind >= FIELD_STR ? f->bytes.size : 0;
    }
    return size;
}
