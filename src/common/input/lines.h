/* SPDX-License-Identifier: MIT
 *
 * Text files line by line, however large they are, as people and programs save them: lines end with \n, \r\n or \r, a byte-order mark is
 * skipped, and UTF-16 with such a mark becomes UTF-8.
 */
#ifndef HEARSAY_INPUT_LINES_H
#define HEARSAY_INPUT_LINES_H

#include "common/input/file.h"

#include <hearsay/types.h>
#include <sys/types.h>

#define LINES_LENGTH_MAX ((size_t)4 << 20)

/* At most size of the next bytes: 0 at the end, -1 with errno. */
typedef ssize_t lines_source(void *context, void *room, size_t size);

/* Lines that were of no use. */
struct lines_skipped {
    uint64_t count, first; /* number of the first one */
    bool is_cut;           /* among them the last one, which has no end */
};

struct lines {
    uint64_t number;     /* of the last line, or of the one with the problem */
    uint64_t taken;      /* bytes read so far */
    const char *problem; /* why there are no more lines, unless the file ended */
    bool has_end;        /* the last line had one; a line that a crash cut off has none */
    bool is_edited;      /* saved in another way than programs here write */
    struct lines_skipped skipped;

    lines_source *source;
    void *context;
    int fd;
    struct hearsay_bytes rest; /* of lines in memory */
    char *text;                /* text[at..size) was read and not used yet */
    size_t at, size, capacity;
    enum file_encoding encoding;
    char held[4]; /* the beginning of the file, or of a character */
    size_t held_size;
    bool is_detected, is_over, had_return;
};

/* Each is followed by lines_close. The struct must not move until then. */
void lines_begin(struct lines *lines, lines_source *source, void *context);
void lines_begin_memory(struct lines *lines, const void *text, size_t size);
/* "-" is standard input. False with a line in error. */
bool lines_open(struct lines *lines, const char *path, char *error, size_t size);
void lines_close(struct lines *lines);
/* From the first line of an open file again. False if it is none that can be read twice, such as a pipe. */
bool lines_again(struct lines *lines);

/* The next line without its end, which may contain NULs and is followed by one. It can be changed, and stays until the next call. False
 * when there is none. */
bool lines_next(struct lines *lines, char **line, size_t *length);
/* The last line was of no use. */
void lines_skip(struct lines *lines);
/* "skipped 2 damaged lines, the first is line 7" */
void lines_tell(const struct lines_skipped *skipped, char *out, size_t size);

#endif
