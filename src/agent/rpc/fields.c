/* SPDX-License-Identifier: MIT
 *
 * See fields.h.
 */
#include "agent/rpc/fields.h"

#include "core/base/check.h"

#include <math.h>

void fields_put(struct text *out, const struct field *fields)
{
    size_t size = fields_size(fields);
    struct writer w = writer_of(text_extend(out, size), size);
    fields_write(&w, fields);
    CHECK(!w.is_full);
    out->size -= size - w.size;
    out->data[out->size] = '\0';
}

static void put_json(struct text *out, struct reader *r, const char *newline);

static bool begins_map(uint8_t first)
{
    return (first & 0xf0) == 0x80 || first == 0xde || first == 0xdf;
}

static void put_json_items(struct text *out, struct reader *r, bool is_map, const char *newline)
{
    uint32_t count = is_map ? msgpack_get_map(r) : msgpack_get_array(r);
    text_puts(out, is_map ? "{" : "[");
    for (uint32_t i = 0; i < count; i++) {
        text_puts(out, i == 0 ? "" : ",");
        if (is_map) {
            text_json(out, msgpack_get_raw(r));
            text_puts(out, ":");
        } else if (begins_map(*r->at)) {
            text_puts(out, newline);
        }
        put_json(out, r, newline);
    }
    text_puts(out, is_map ? "}" : "]");
}

/* The first byte says what a value is: see the table of formats in msgpack's specification. */
static void put_json(struct text *out, struct reader *r, const char *newline)
{
    CHECK(!r->is_bad && reader_left(r) > 0);
    uint8_t first = *r->at;
    if (first < 0x80 || (first >= 0xcc && first <= 0xcf)) {
        text_printf(out, "%llu", (unsigned long long)msgpack_get_uint(r, UINT64_MAX));
    } else if (first >= 0xe0 || (first >= 0xd0 && first <= 0xd3)) {
        text_printf(out, "%lld", (long long)msgpack_get_int(r));
    } else if (first < 0xa0 || first >= 0xdc) {
        put_json_items(out, r, begins_map(first), newline);
    } else if (first < 0xc0 || first >= 0xd9) {
        text_json(out, msgpack_get_raw(r));
    } else if (first <= 0xc3) {
        text_puts(out, first == 0xc0 ? "null" : first == 0xc2 ? "false" : "true");
        msgpack_skip(r);
    } else if (first <= 0xc6) {
        text_puts(out, "\"");
        text_base64(out, msgpack_get_raw(r));
        text_puts(out, "\"");
    } else {
        double real = msgpack_get_double(r);
        text_printf(out, "%.13g", isfinite(real) ? real : 0);
    }
}

void fields_to_json(struct text *out, struct hearsay_bytes encoded)
{
    struct reader r = reader_of(encoded);
    put_json(out, &r, "\n");
    text_puts(out, "\n");
}

void fields_json(struct text *out, const struct field *fields)
{
    struct text encoded = {0};
    fields_put(&encoded, fields);
    struct reader r = reader_of(text_bytes(&encoded));
    put_json(out, &r, "");
    text_deinit(&encoded);
}

bool fields_read_words(struct reader r, struct words *words, size_t most)
{
    for (uint32_t n = msgpack_get_array(&r); n > 0 && !r.is_bad && words->count < most; n--) {
        char *word = fields_string(msgpack_get_raw(&r));
        lists_add_word(words, word);
        free(word);
    }
    return !r.is_bad && words->count < most;
}

bool fields_read_tags(struct reader r, struct taglist *tags, size_t most)
{
    for (uint32_t n = msgpack_get_map(&r); n > 0 && !r.is_bad && tags->count < most; n--) {
        struct hearsay_bytes key = msgpack_get_raw(&r);
        lists_set_tag_bytes(tags, key, msgpack_get_raw(&r));
    }
    return !r.is_bad && tags->count < most;
}
