/* SPDX-License-Identifier: MIT
 *
 * The bytes of a file one after the other, however large it is, and unpacked if it is gzipped.
 */
#ifndef HEARSAY_CLI_SOURCE_H
#define HEARSAY_CLI_SOURCE_H

#include <hearsay/types.h>
#include <sys/types.h>

struct source {
    void *file; /* zlib's */
    uint8_t *data;
    size_t at, size, capacity; /* data[at..size) was read and not used yet */
    uint64_t offset;           /* of data[at], in what was unpacked */
    bool is_over;
    const char *problem; /* why it is over, if not because it ended */
};

/* "-" is standard input. False with a line in error. */
bool source_open(struct source *s, const char *path, char *error, size_t size);
void source_close(struct source *s);
/* The next size bytes, or what is left of them; they stay until the next call. */
struct hearsay_bytes source_look(struct source *s, size_t size);
/* Goes on behind so many bytes; false when they are not there. */
bool source_skip(struct source *s, uint64_t size);
/* The next bytes, copied: a lines_source. */
ssize_t source_take(void *source, void *room, size_t size);

#endif
