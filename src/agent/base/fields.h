/* SPDX-License-Identifier: MIT
 *
 * The maps of RPC (src/common/rpc/fields.h) in the agent's texts and long lists, and the lists in requests.
 */
#ifndef HEARSAY_AGENT_FIELDS_H
#define HEARSAY_AGENT_FIELDS_H

#include "agent/base/listing.h"
#include "agent/base/lists.h"
#include "common/rpc/json.h"
#include "core/wire/msgpack.h"

/* A string with a NUL behind it, to be freed. */
static inline char *fields_string(struct hearsay_bytes bytes)
{
    return must(strndup(bytes.size == 0 ? "" : (const char *)bytes.data, bytes.size));
}

/* None is nil, as Go writes an empty payload. */
static inline struct field field_payload(const char *name, struct hearsay_bytes value)
{
    return field_bin(name, value.size == 0 ? bytes_of(NULL, 0) : value);
}

/* The same as FIELDS_READ, of a whole request. */
#define BODY_READ(body, ...) FIELDS_READ((struct reader[]){reader_of(body)}, __VA_ARGS__)

/* Reads a list of strings, or a map of them. False if it makes no sense or has `most` or more. */
bool fields_read_words(struct reader r, struct words *words, size_t most);
bool fields_read_tags(struct reader r, struct taglist *tags, size_t most);


/* Appends a map. */
void fields_put(struct text *out, const struct field *fields);

/* The last field of a map, whose value follows the map. The second is for listing_open: the rows are its items. */
#define FIELD_FOLLOWS(name) field_encoded(name, bytes_of("", 0))
#define LISTING_ROWS(rows, name) ((rows)->is_json ? field_json(name, "[") : FIELD_FOLLOWS(name))

static inline void listing_open(struct listing *rows, listing_writer *write, struct text *out, const struct field *fields)
{
    rows->write = write;
    rows->end = rows->is_json ? "]}\n" : NULL;
    (rows->is_json ? json_open : fields_put)(rows->is_json ? out : &rows->head, fields);
}

static inline void listing_put(struct listing *rows, struct text *out, const struct field *fields)
{
    if (rows->is_json) {
        json_next(out, "\n");
    }
    (rows->is_json ? json_put : fields_put)(out, fields);
    rows->count++;
}

#endif
