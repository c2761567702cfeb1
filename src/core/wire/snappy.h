/* SPDX-License-Identifier: MIT
 *
 * Reads Snappy's block format (format_description.txt of google/snappy). Grafana's memberlist may compress messages with it, and dskit
 * compresses its rings. hearsay never writes it.
 */
#ifndef HEARSAY_WIRE_SNAPPY_H
#define HEARSAY_WIRE_SNAPPY_H

#include "core/base/memory.h"

enum snappy_result { SNAPPY_OK, SNAPPY_BROKEN, SNAPPY_TOO_LARGE, SNAPPY_NO_MEMORY };

/* Appends the original, if it has at most `limit` bytes. After a failure, `out` has its former size. */
enum snappy_result snappy_decompress(struct hearsay_bytes in, size_t limit, struct buffer *out);

#endif
