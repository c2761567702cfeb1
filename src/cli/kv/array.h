/* SPDX-License-Identifier: MIT
 *
 * A JSON array in a file of lines, such as the output of `consul kv export`. It is read one object at a time, so it may have any size, and
 * an error can name its line.
 */
#ifndef HEARSAY_CLI_ARRAY_H
#define HEARSAY_CLI_ARRAY_H

#include "common/input/lines.h"
#include "common/text.h"

#include <jansson.h>

struct array {
    uint64_t line;       /* where the last object begins, or where the problem is */
    const char *problem; /* why there are no more objects, unless the array has ended */

    struct lines *in;
    struct hearsay_bytes rest; /* of the present line */
    struct text object;        /* as much of it as has been read */
    uint64_t count;
    char cause[200];
};

/* Does this line begin one? A line with a NUL is no text, and so does not. */
bool array_begins(const char *line, size_t size);
/* Takes such a line, which is the last that `in` has given. */
void array_open(struct array *array, struct lines *in, const char *line, size_t size);
/* The caller releases the object. NULL at the end, after which `in` goes on with the next line. */
[[nodiscard]] json_t *array_next(struct array *array);
void array_close(struct array *array);

#endif
