/* SPDX-License-Identifier: MIT
 *
 * A long list in an answer or a document. Its beginning only marks the rows. They are written later in slices, between which the loop does
 * other work, so each row shows what is true by then. A list of the whole catalog first marks only groups, such as nodes.
 */
#ifndef HEARSAY_AGENT_BASE_LISTING_H
#define HEARSAY_AGENT_BASE_LISTING_H

#include "agent/base/slice.h"
#include "agent/base/text.h"

#define LISTING_SLICE_ROWS 256
#define LISTING_SLICE_BYTES ((size_t)64 << 10)

struct agent;
struct listing;

/* Appends the beginning of a list and marks its rows, or appends the next slice. */
typedef void listing_writer(struct agent *agent, struct listing *rows, struct text *out);

struct listing {
    listing_writer *write;                                                        /* of the slices; NULL = there are no rows */
    void (*expand)(struct agent *agent, struct listing *rows, const char *group); /* marks its rows when their turn comes */
    const char *end;                                                              /* the text behind the last row; may be NULL */
    bool is_json;                                                                 /* or MessagePack */
    struct text marks, groups, context, seen; /* the last two belong to the writer, which may also keep a cursor as the marks */
    struct text head;                         /* in MessagePack the number of rows follows it, so it waits here */
    size_t done, groups_done, slice_end;      /* in the marks; in the groups; in the output */
    uint32_t added, count, in_slice;          /* rows; count: those that were written */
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

static inline const char *listing_detail(const char *mark)
{
    return mark + strlen(mark) + 1 + sizeof(uint16_t);
}

static inline bool listing_is_over(const struct listing *rows)
{
    return rows->done == rows->marks.size && rows->groups_done == rows->groups.size;
}

/* Returns the name of the next row or group, and copies its detail. NULL at the end of each slice. */
static inline const char *listing_next(struct listing *rows, const struct text *out, void *detail)
{
    if (rows->in_slice++ == 0) {
        rows->slice_end = out->size + LISTING_SLICE_BYTES;
        rows->slice = (struct slice){0};
    }
    if (listing_is_over(rows) || rows->in_slice > LISTING_SLICE_ROWS || out->size >= rows->slice_end || slice_is_over(&rows->slice)) {
        rows->in_slice = 0;
        return NULL;
    }
    bool is_group = rows->done == rows->marks.size;
    size_t *done = is_group ? &rows->groups_done : &rows->done;
    const char *name = (is_group ? rows->groups : rows->marks).data + *done, *at = listing_detail(name);
    uint16_t size;
    memcpy(&size, at - sizeof size, sizeof size);
    if (detail != NULL) {
        memcpy(detail, at, size);
    }
    *done += (size_t)(at - name) + size;
    return name;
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
    text_deinit(&rows->groups);
    text_deinit(&rows->seen);
    text_deinit(&rows->head);
    text_deinit(&rows->context);
    *rows = (struct listing){0};
}

#endif
