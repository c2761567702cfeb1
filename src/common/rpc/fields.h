/* SPDX-License-Identifier: MIT
 *
 * The maps of RPC. Whoever writes one lists its fields, and their number follows from the list. Whoever reads one lists where the values
 * go: see FIELDS_READ in msgpack.h.
 */
#ifndef HEARSAY_RPC_FIELDS_H
#define HEARSAY_RPC_FIELDS_H

#include "core/wire/msgpack.h"

enum field_kind {
    FIELD_END, /* of the list */
    FIELD_NONE,
    FIELD_UINT,
    FIELD_INT,
    FIELD_BOOL,
    FIELD_DOUBLE,
    FIELD_MAP,
    FIELD_STR, /* this and what follows: bytes */
    FIELD_RAW,
    FIELD_BIN,
    FIELD_ARRAY,
    FIELD_ENCODED,
    FIELD_JSON, /* for json.h only */
};

struct field {
    const char *name;
    uint32_t kind : 4;
    uint32_t name_size : 28; /* counted where the name is written, which costs nothing */
    uint32_t count;          /* items of an array; otherwise how json.h spells the value */
    union {
        uint64_t number;
        int64_t integer;
        double real;
        struct hearsay_bytes bytes;
        const struct field *fields;
    };
};

#define FIELDS(...) ((const struct field[]){__VA_ARGS__, {.kind = FIELD_END}})

#define FIELD_NAME(text) .name = (text), .name_size = (uint32_t)strlen(text) & 0xfffffff

static inline struct field field_none(void) /* is left out: has_name ? field_str("Name", name) : field_none() */
{
    return (struct field){.kind = FIELD_NONE};
}

#define FIELD_IF(condition, field) ((condition) ? (field) : field_none())

static inline struct field field_uint(const char *name, uint64_t value)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_UINT, .number = value};
}

static inline struct field field_int(const char *name, int64_t value)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_INT, .integer = value};
}

static inline struct field field_bool(const char *name, bool value)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_BOOL, .number = value};
}

static inline struct field field_double(const char *name, double value)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_DOUBLE, .real = value};
}

static inline struct field field_text(const char *name, struct hearsay_bytes value)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_STR, .bytes = value};
}

static inline struct field field_str(const char *name, const char *value)
{
    return field_text(name, bytes_of_string(value));
}

static inline struct field field_raw(const char *name, const char *value) /* a string as gossip has it, never str 8 */
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_RAW, .bytes = bytes_of_string(value)};
}

static inline struct field field_bin(const char *name, struct hearsay_bytes value) /* nil if data is NULL */
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_BIN, .bytes = value};
}

static inline struct field field_str_if_any(const char *name, const char *text)
{
    return text == NULL ? field_none() : field_str(name, text);
}

static inline struct field field_nil(const char *name)
{
    return field_bin(name, bytes_of(NULL, 0));
}

static inline struct field field_str_or_nil(const char *name, const char *text)
{
    return text == NULL ? field_nil(name) : field_str(name, text);
}

static inline struct field field_map(const char *name, const struct field *fields)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_MAP, .fields = fields};
}

/* Values that are encoded already. If there are none, the field is the last, and they follow the map. */
static inline struct field field_encoded(const char *name, struct hearsay_bytes value)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_ENCODED, .bytes = value};
}

static inline struct field field_array(const char *name, size_t count, struct hearsay_bytes items)
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_ARRAY, .count = (uint32_t)count, .bytes = items};
}

void fields_write(struct writer *w, const struct field *fields);
/* So many bytes are enough for them. */
size_t fields_size(const struct field *fields);

/* Where a struct reader stands before FIELDS_READ: at nil, an empty list or map. */
#define FIELD_MISSING reader_of(bytes_of("\xc0", 1))

#endif
