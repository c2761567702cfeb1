/* SPDX-License-Identifier: MIT
 *
 * Turns the differences that a comparison has found into reads for the program and messages for the peer. It works in batches of about
 * BATCH_BYTES, so that memory stays bounded however many rows differ.
 */
#include "core/sets/shipment.h"

#include "core/wire/set_message.h"

/* The first read asks for only this many rows, because their size is still unknown. With many more, the program might read far more large
 * rows than one batch can take. */
#define FIRST_BATCH 16

/* Rows are read and sent in batches of about this size. Much smaller batches would need more requests to the program, and much larger ones
 * more memory for each sync. */
#define BATCH_BYTES (256u << 10)

void shipment_init(struct shipment *s, const struct hearsay_allocator *memory)
{
    *s = (struct shipment){.positions.memory = memory, .batch = FIRST_BATCH, .rows.memory = memory};
}

void shipment_deinit(struct shipment *s)
{
    buffer_deinit(&s->positions);
    buffer_deinit(&s->rows);
}

/* Insertion sort is enough: a comparison reports about a thousand differences at once, in rising runs. */
static void insert_position(struct buffer *positions, uint64_t position)
{
    uint64_t *sorted = (uint64_t *)(void *)positions->data;
    size_t count = positions->size / sizeof *sorted, at = count;
    while (at > 0 && sorted[at - 1] > position) {
        at--;
    }

    if (at == 0 || sorted[at - 1] != position) {
        memmove(sorted + at + 1, sorted + at, (count - at) * sizeof *sorted);
        sorted[at] = position;
        positions->size += sizeof *sorted;
    }
}

bool shipment_begin(struct shipment *s, const struct hearsay_difference *differences, size_t count)
{
    s->positions.size = s->done = 0;
    if (!buffer_reserve(&s->positions, count * sizeof(uint64_t))) {
        return false;
    }

    for (size_t i = 0; i < count; i++) {
        if (differences[i].type != HEARSAY_ONLY_THERE) {
            insert_position(&s->positions, differences[i].position);
        }
    }
    return true;
}

size_t shipment_wanted(const struct shipment *s, const uint64_t **positions)
{
    size_t left = s->positions.size / sizeof **positions - s->done;
    *positions = left == 0 ? NULL : (const uint64_t *)(const void *)s->positions.data + s->done;
    return left < s->batch ? left : s->batch;
}

static hearsay_err check_read_rows(const uint64_t *positions, size_t wanted, const struct hearsay_row *rows, size_t count)
{
    for (size_t i = 0, p = 0; i < count; i++) {
        while (p < wanted && positions[p] != rows[i].position) {
            p++;
        }
        if (p == wanted) {
            return HEARSAY_ERR_ROWS;
        }

        if (rows[i].content.data == NULL && rows[i].content.size > 0) {
            return HEARSAY_ERR_NULL;
        }
        if (rows[i].content.size > HEARSAY_ROW_MAX) {
            return HEARSAY_ERR_TOO_LARGE;
        }
    }
    return HEARSAY_OK;
}

/* Takes rows up to BATCH_BYTES. The program reads the remaining positions again later. */
hearsay_err shipment_take(struct shipment *s, size_t wanted, const struct hearsay_row *rows, size_t count)
{
    const uint64_t *positions;
    size_t taken = 0, covered = 0, size = 0;
    (void)shipment_wanted(s, &positions);
    hearsay_err err = check_read_rows(positions, wanted, rows, count);
    if (err != HEARSAY_OK) {
        return err;
    }

    for (; covered < wanted && size < BATCH_BYTES; covered++) {
        for (; taken < count && rows[taken].position == positions[covered]; taken++) {
            size += SET_MESSAGE_ROW_HEAD + rows[taken].content.size;
        }
    }
    if (!buffer_reserve(&s->rows, size)) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    struct writer w = writer_of(s->rows.data, size);
    for (size_t i = 0; i < taken; i++) {
        set_message_put_row(&w, rows[i].position, rows[i].content);
    }
    s->unsent = reader_of(writer_bytes(&w));
    s->done += covered;

    size_t fitting = size == 0 ? s->batch : (covered * BATCH_BYTES + size - 1) / size;
    s->batch = fitting < SHIPMENT_ROWS ? fitting : SHIPMENT_ROWS;
    return HEARSAY_OK;
}

size_t shipment_next(struct shipment *s, struct hearsay_bytes *body)
{
    struct reader r = s->unsent;
    struct hearsay_bytes content;
    uint64_t position;
    size_t count = 0, size = 0;
    while (count < SHIPMENT_ROWS && set_message_get_row(&r, &position, &content) && size + content.size <= HEARSAY_ROW_MAX) {
        size += SET_MESSAGE_ROW_HEAD + content.size;
        count++;
    }

    *body = reader_take(&s->unsent, size);
    return count;
}
