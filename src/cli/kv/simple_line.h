/* SPDX-License-Identifier: MIT
 *
 * The fast path for the lines of an import. jansson reads only 15 MB a second, so this reads the usual line by itself: a flat object with
 * key, value, and perhaps ttl_s, expires_ms and flags, in any order, with no escapes and no exponents. It declines every other line.
 */
#ifndef HEARSAY_CLI_SIMPLE_LINE_H
#define HEARSAY_CLI_SIMPLE_LINE_H

#include "core/base/bytes.h"

struct simple_line {
    struct hearsay_bytes key;   /* in the text; never empty */
    struct hearsay_bytes value; /* in the room */
    double ttl_s;               /* 0 = the line has none */
    uint64_t expires_ms;        /* likewise */
};

/* False says nothing about whether the line is wrong. */
bool simple_line_read(struct simple_line *line, struct hearsay_bytes text, uint8_t *room, size_t capacity);

#endif
