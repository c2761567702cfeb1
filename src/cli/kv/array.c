/* SPDX-License-Identifier: MIT
 *
 * See array.h.
 */
#include "cli/kv/array.h"

#include "common/input/document.h"
#include "core/base/bytes.h"

#define CUT_OFF "the file ends before the array does; it may be incomplete"

/* Consul's flags have 64 bits, which is one more than jansson's integers have. */
constexpr size_t PARSER_FLAGS = JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL;

bool array_begins(const char *line, size_t size)
{
    return line[strspn(line, " \t")] == '[' && strlen(line) == size;
}

static void skip(struct array *a, size_t size)
{
    a->rest = bytes_of(a->rest.data + size, a->rest.size - size);
}

/* Each line ends with a NUL. */
static void skip_blanks(struct array *a)
{
    skip(a, strspn((const char *)a->rest.data, " \t"));
}

void array_open(struct array *array, struct lines *in, const char *line, size_t size)
{
    *array = (struct array){.in = in, .rest = bytes_of(line, size)};
    skip_blanks(array);
    skip(array, 1);
}

void array_close(struct array *array)
{
    text_deinit(&array->object);
}

/* The first problem counts. */
static json_t *stop(struct array *a, const char *problem)
{
    if (a->problem == nullptr) {
        a->problem = problem;
        a->line = a->in->number;
    }
    return nullptr;
}

static bool read_line(struct array *a)
{
    char *line;
    size_t size;
    if (!lines_next(a->in, &line, &size)) {
        a->rest = bytes_of_string("");
        stop(a, a->in->problem != nullptr ? a->in->problem : CUT_OFF);
        return false;
    }

    a->rest = bytes_of(line, size);
    return true;
}

/* Goes to the next character that is no blank, and returns whether it is this one. */
static bool comes_next(struct array *a, char wanted)
{
    do {
        skip_blanks(a);
    } while (a->rest.size == 0 && a->problem == nullptr && read_line(a));

    if (a->rest.size > 0 && a->rest.data[0] == '\0') {
        stop(a, FILE_NO_TEXT);
    }
    return a->rest.size > 0 && a->rest.data[0] == (uint8_t)wanted;
}

/* Each piece ends at a closing brace at the latest. So jansson, which stops at the end of the object, has taken nothing beyond it. */
static size_t give_piece(void *room, size_t most, void *array)
{
    struct array *a = array;
    if (a->object.size > LINES_LENGTH_MAX) {
        stop(a, "the entry has more than 4 MiB");
        return 0;
    }

    struct hearsay_bytes piece = bytes_of_string("\n");
    if (a->rest.size > 0) {
        size_t size = a->rest.size < most ? a->rest.size : most;
        const uint8_t *brace = memchr(a->rest.data, '}', size);
        piece = bytes_of(a->rest.data, brace == nullptr ? size : (size_t)(brace - a->rest.data) + 1);
        skip(a, piece.size);
    } else if (a->problem != nullptr || !read_line(a)) {
        return 0;
    }

    text_put(&a->object, piece.data, piece.size);
    memcpy(room, piece.data, piece.size);
    return piece.size;
}

static json_t *read_object(struct array *a)
{
    json_error_t error;
    a->line = a->in->number;
    text_clear(&a->object);

    json_t *object = json_load_callback(give_piece, a, PARSER_FLAGS, &error);
    if (object == nullptr) {
        document_explain(a->object.data, a->object.size, &error, a->cause, sizeof a->cause);
        return stop(a, a->cause);
    }

    a->count++;
    return object;
}

json_t *array_next(struct array *array)
{
    if (comes_next(array, ']')) {
        skip(array, 1);
        skip_blanks(array);
        return array->rest.size == 0 ? nullptr : stop(array, "text follows the end of the array; move it to the next line");
    }

    if (array->count > 0) {
        if (!comes_next(array, ',')) {
            return stop(array, "',' or ']' expected; is a comma missing behind the entry before?");
        }
        skip(array, 1);
    }

    if (!comes_next(array, '{')) {
        return stop(array,
                    comes_next(array, ']') ? "unexpected ']'; remove the comma before it" : "an item of the array is not a JSON object");
    }
    return read_object(array);
}
