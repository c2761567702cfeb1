/* SPDX-License-Identifier: MIT
 *
 * A long list in an answer or a document. Its beginning only marks the rows. They are written later in slices, between which the loop does
 * other work, so each row shows what is true by then. A list of instances marks only their nodes, and has a cursor.
 */
#ifndef HEARSAY_AGENT_BASE_LISTING_H
#define HEARSAY_AGENT_BASE_LISTING_H

#include "agent/base/slice.h"
#include "agent/base/text.h"
#include "core/base/bytes.h"

#define LISTING_SLICE_ROWS 256 /* of the flight recorder */
#define LISTING_SLICE_BYTES ((size_t)64 << 10)

struct agent;
struct listing;

/* Appends the beginning of a list and marks its rows, or appends the next slice. */
typedef void listing_writer(struct agent *agent, struct listing *rows, struct text *out);

struct listing {
    listing_writer *write;            /* of the slices; NULL = there are no rows */
    const char *end;                  /* the text behind the last row; may be NULL */
    bool is_json, is_of_registry;     /* or MessagePack; the marks are ids of this agent's services, or else members */
    struct text marks, context, seen; /* the last two belong to the writer, which may also keep a cursor as the marks */
    struct text head;                 /* in MessagePack the number of rows follows it, so it waits here */
    struct catalog_cursor *cursor;    /* NULL = no instances follow */
    size_t done, slice_end;           /* in the marks; in the output */
    uint32_t added, count;            /* rows that are expected; those that were written */
    struct slice slice;
};

/* A mark is a name and a detail of at most 65,535 bytes. */
static inline void listing_mark(struct listing *rows, const char *name, const void *detail, size_t size)
{
    text_put(&rows->marks, name, strlen(name) + 1);
    text_put(&rows->marks, &(uint16_t){(uint16_t)size}, sizeof(uint16_t));
    text_put(&rows->marks, detail, size);
    rows->added++;
}

static inline bool listing_is_over(const struct listing *rows)
{
    return rows->done == rows->marks.size && rows->cursor == NULL;
}

/* False at the end of each slice. */
static inline bool listing_goes_on(struct listing *rows, const struct text *out)
{
    if (rows->slice.ends_ns == 0) {
        rows->slice_end = out->size + LISTING_SLICE_BYTES;
    }
    if (listing_is_over(rows) || out->size >= rows->slice_end || slice_is_over(&rows->slice)) {
        rows->slice = (struct slice){0};
    }
    return rows->slice.ends_ns != 0;
}

/* Returns the name of the next mark, and copies its detail. */
static inline const char *listing_take(struct listing *rows, void *detail)
{
    uint16_t size;
    const char *name = rows->marks.data + rows->done, *at = name + strlen(name) + 1 + sizeof size;
    memcpy(&size, at - sizeof size, sizeof size);
    bytes_copy(detail, at, detail == NULL ? 0 : size);
    rows->done += (size_t)(at - name) + size;
    return name;
}

/* The same, but NULL at the end of each slice. */
static inline const char *listing_next(struct listing *rows, const struct text *out, void *detail)
{
    return listing_goes_on(rows, out) ? listing_take(rows, detail) : NULL;
}

/* Appends the next slice. After the last one it appends the end, and returns true. */
static inline bool listing_write(struct agent *agent, struct listing *rows, struct text *out)
{
    if (rows->write != NULL) {
        rows->write(agent, rows, out);
    }
    text_puts(out, listing_is_over(rows) && rows->end != NULL ? rows->end : "");
    return listing_is_over(rows);
}

static inline void listing_deinit(struct listing *rows)
{
    text_deinit(&rows->marks);
    free(rows->cursor);
    text_deinit(&rows->seen);
    text_deinit(&rows->head);
    text_deinit(&rows->context);
    *rows = (struct listing){0};
}

#endif
