/* SPDX-License-Identifier: MIT
 *
 * See fields.h.
 */
#include "common/rpc/fields.h"

#include "core/wire/msgpack.h"

/* ---- writing ---- */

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
    switch (field->kind) {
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

/* ---- reading ---- */

static void take_value(struct reader *r, const struct field_place *place)
{
    uint64_t number;
    switch (place->kind) {
    case FIELD_BIN:
        *(struct hearsay_bytes *)place->to = msgpack_get_raw(r);
        break;
    case FIELD_BOOL:
        *(bool *)place->to = msgpack_get_bool(r);
        break;
    case FIELD_INT:
        *(int64_t *)place->to = msgpack_get_int(r);
        break;
    case FIELD_DOUBLE:
        *(double *)place->to = msgpack_get_double(r);
        break;
    case FIELD_ENCODED:
        *(struct reader *)place->to = *r;
        msgpack_skip(r);
        break;
    default:
        number = msgpack_get_uint(r, UINT64_MAX >> (64 - 8 * place->size));
        if (place->size == sizeof(uint64_t)) {
            *(uint64_t *)place->to = number;
        } else if (place->size == sizeof(uint32_t)) {
            *(uint32_t *)place->to = (uint32_t)number;
        } else {
            *(uint8_t *)place->to = (uint8_t)number;
        }
    }
}

bool fields_read(struct reader *r, const struct field_place *places)
{
    for (uint32_t left = msgpack_get_map(r); left > 0 && !r->is_bad; left--) {
        struct hearsay_bytes name = msgpack_get_raw(r);
        const struct field_place *place = places;
        while (place->name != NULL && !msgpack_is(name, place->name)) {
            place++;
        }
        if (place->name != NULL) {
            take_value(r, place);
        } else {
            msgpack_skip(r);
        }
    }
    return !r->is_bad;
}
