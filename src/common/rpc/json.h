/* SPDX-License-Identifier: MIT
 *
 * Writes JSON of a fixed shape from the field lists of fields.h. Binary values become base64.
 *
 *   json_line(out, FIELDS(field_str("name", name), FIELD_IF(port != 0, field_uint("port", port))));
 *
 * A list of any length is collected first:
 *
 *   for (…) { json_item(&items, FIELDS(…)); }
 *   json_line(out, FIELDS(field_list("items", &items)));
 *
 * Or it is written in steps, to save the copy. The functions add the commas, and the caller closes the brackets:
 *
 *   json_open(out, FIELDS(field_uint("index", index)));
 *   json_key(out, "items", "[");
 *   for (…) { json_next(out, "\n"); json_put(out, FIELDS(…)); }
 *   text_puts(out, "]}\n");
 */
#ifndef HEARSAY_RPC_JSON_H
#define HEARSAY_RPC_JSON_H

#include "common/escape.h"
#include "common/rpc/fields.h"

enum json_style { /* the low byte is a precision */
                  JSON_STYLE_HEX = 1 << 8,
                  JSON_STYLE_FIXED = 1 << 9,
                  JSON_STYLE_SHORT = 1 << 10,
                  JSON_STYLE_EXACT = 1 << 11,
                  JSON_STYLE_LIST = 1 << 12,
                  JSON_STYLE_OBJECT = 1 << 13,
};

static inline struct field field_styled(struct field field, uint32_t style)
{
    field.count = style;
    return field;
}

static inline struct field field_fixed(const char *name, double value, uint8_t decimals) /* %.Nf */
{
    return field_styled(field_double(name, value), JSON_STYLE_FIXED | decimals);
}

static inline struct field field_rounded(const char *name, double value, uint8_t digits) /* %.Ng */
{
    return field_styled(field_double(name, value), digits);
}

static inline struct field field_exact(const char *name, double value) /* 17 digits, and never an integer: 2.0 */
{
    return field_styled(field_double(name, value), JSON_STYLE_EXACT);
}

static inline struct field field_hex(const char *name, uint64_t value) /* a string of 16 digits */
{
    return field_styled(field_uint(name, value), JSON_STYLE_HEX);
}

static inline struct field field_base64(const char *name, struct hearsay_bytes value) /* never null */
{
    return field_bin(name, value.size == 0 ? bytes_of("", 0) : value);
}

static inline struct field field_json(const char *name, const char *json) /* a value that is JSON already */
{
    return (struct field){FIELD_NAME(name), .kind = FIELD_JSON, .bytes = bytes_of_string(json)};
}

static inline struct field field_list(const char *name, const struct text *items) /* from json_item or json_item_str */
{
    return field_styled(field_json(name, items->data), JSON_STYLE_LIST);
}

static inline struct field field_object(const char *name, const struct text *members) /* from json_add or json_set_pair */
{
    return field_styled(field_json(name, members->data), JSON_STYLE_OBJECT);
}

static inline struct field field_key(struct hearsay_bytes key) /* a key of the store: "key", or "key_base64" if it is not UTF-8 */
{
    return text_is_utf8(key) ? field_text("key", key) : field_bin("key_base64", key);
}

/* Appends an object. json_line adds a newline. */
void json_put(struct text *out, const struct field *fields);
void json_line(struct text *out, const struct field *fields);
/* Prints `before`, an object and `after`. json_print prints an object as one line. */
void json_print_between(FILE *out, const char *before, const struct field *fields, const char *after);
void json_print(FILE *out, const struct field *fields);
/* Appends an object as jansson spells it: with short escapes such as \n, and with `indent` blanks for each level unless that is 0.
 * DEL and U+0080..U+009F stay escaped. */
void json_lay_out(struct text *out, const struct field *fields, int indent);

/* Appends an object or a string to the items of a list. */
void json_item(struct text *items, const struct field *fields);
void json_item_str(struct text *items, const char *string);
/* As json_pair, but a repeated key replaces the earlier value. `members` holds nothing but such pairs. */
void json_set_pair(struct text *members, struct hearsay_bytes key, struct hearsay_bytes value);

/* Begins an object. fields may be NULL. */
void json_open(struct text *out, const struct field *fields);
/* Appends further members to the open object. */
void json_add(struct text *out, const struct field *fields);
/* Appends a key to the open object, and then `start`, such as "[". */
void json_key(struct text *out, const char *name, const char *start);
/* Appends a member whose key comes from a user, such as a tag. */
void json_pair(struct text *out, struct hearsay_bytes key, struct hearsay_bytes value);
/* Prepares for the next item of the open list: appends a comma if one is needed, and then `space`. */
void json_next(struct text *out, const char *space);

/* Appends one MessagePack value that this program has encoded, and a newline. Each object of a list begins a line. */
void json_from_msgpack(struct text *out, struct hearsay_bytes encoded);
/* Finds the first key of this name in a line from json_line. Returns where its value begins, or "". */
const char *json_find(const char *line, const char *name);

#endif
