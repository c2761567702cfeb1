/* SPDX-License-Identifier: MIT
 *
 * Holds the rows on their way to a peer: positions that the program has to read, and rows that wait to be sent. The program reads in
 * batches whose size follows the size of its rows.
 */
#ifndef HEARSAY_SETS_SHIPMENT_H
#define HEARSAY_SETS_SHIPMENT_H

#include "core/base/cursor.h"
#include "core/base/memory.h"
#include <hearsay/sets.h>

/* The most rows in one message, and in one request to the program. Fewer would slow down the copying of small rows. Receivers refuse more,
 * so a higher limit would not work with older nodes. */
#define SHIPMENT_ROWS 1024

struct shipment {
    struct buffer positions; /* holds uint64_t in rising order */
    size_t done, batch;      /* how many of them were read, and how many to read at once */
    struct buffer rows;      /* encoded as in a message */
    struct reader unsent;
};

void shipment_init(struct shipment *s, const struct hearsay_allocator *memory);
void shipment_deinit(struct shipment *s);
/* Queues the positions of the differences at which we have rows to send. Returns false if memory is out. */
bool shipment_begin(struct shipment *s, const struct hearsay_difference *differences, size_t count);
/* The positions to read next. Returns their number, or 0 when all are read. */
size_t shipment_wanted(const struct shipment *s, const uint64_t **positions);
/* Takes the rows at the first `wanted` of those positions. An error changes nothing. */
hearsay_err shipment_take(struct shipment *s, size_t wanted, const struct hearsay_row *rows, size_t count);
/* The body of the next message. Returns its number of rows, or 0 when all are sent. */
size_t shipment_next(struct shipment *s, struct hearsay_bytes *body);

#endif
