/* SPDX-License-Identifier: MIT
 *
 * See source.h. zlib reads plain files as they are.
 */
#include "cli/decode/source.h"

#include "core/base/bytes.h"
#include "common/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#define STEP ((size_t)64 << 10)

bool source_open(struct source *s, const char *path, char *error, size_t size)
{
    bool is_stdin = strcmp(path, "-") == 0;
    int fd = is_stdin ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    *s = (struct source){.file = fd < 0 ? NULL : gzdopen(fd, "rb")};
    if (s->file == NULL) {
        snprintf(error, size, "cannot read %s: %s", path, strerror(fd < 0 ? errno : ENOMEM));
        if (fd >= 0) {
            close(fd);
        }
        return false;
    }
    return true;
}

void source_close(struct source *s)
{
    (void)gzclose(s->file);
    free(s->data);
    *s = (struct source){.file = NULL};
}

/* Reads more behind what is there. False at the end. */
static bool fill(struct source *s)
{
    if (s->is_over) {
        return false;
    }

    if (s->at > 0) {
        memmove(s->data, s->data + s->at, s->size - s->at);
        s->size -= s->at;
        s->at = 0;
    }

    if (s->capacity - s->size < STEP) {
        s->capacity = s->capacity == 0 ? 2 * STEP : 2 * s->capacity;
        s->data = must(realloc(s->data, s->capacity));
    }

    int got = gzread(s->file, s->data + s->size, (unsigned)STEP);
    int code = Z_OK;
    (void)gzerror(s->file, &code);
    if (code != Z_OK && code != Z_STREAM_END) {
        s->problem = code == Z_ERRNO       ? strerror(errno)
                     : code == Z_BUF_ERROR ? "the gzipped file is cut short"
                                           : "the gzipped file is damaged";
    }

    s->size += got > 0 ? (size_t)got : 0;
    s->is_over = got <= 0 || s->problem != NULL;
    return got > 0;
}

struct hearsay_bytes source_look(struct source *s, size_t size)
{
    while (s->size - s->at < size && fill(s)) {
    }
    return bytes_of(s->data == NULL ? (const uint8_t *)"" : s->data + s->at, s->size - s->at < size ? s->size - s->at : size);
}

bool source_skip(struct source *s, uint64_t size)
{
    while (size > 0) {
        size_t here = source_look(s, 1).size == 0 ? 0 : s->size - s->at;
        if (here == 0) {
            return false;
        }
        here = here < size ? here : (size_t)size;
        s->at += here;
        s->offset += here;
        size -= here;
    }
    return true;
}

ssize_t source_take(void *context, void *room, size_t size)
{
    struct source *s = context;
    struct hearsay_bytes next = source_look(s, 1);
    if (next.size > 0) {
        next = source_look(s, s->size - s->at < size ? s->size - s->at : size);
        memcpy(room, next.data, next.size);
        (void)source_skip(s, next.size);
    }
    return (ssize_t)next.size;
}
