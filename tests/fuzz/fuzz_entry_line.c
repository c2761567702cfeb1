/* SPDX-License-Identifier: MIT
 *
 * A line of an import or a backup is refused, or gives an entry within the store's limits. The same bytes as an array give objects
 * until it ends, or a problem with its line.
 */
#include "fuzz.h"

#include "cli/kv/array.h"
#include "cli/kv/lines.h"

static void parse(const char *text, size_t size, bool is_backup)
{
    struct line line;
    json_t *object;
    const char *wrong = line_parse(&line, &object, text, size, is_backup);

    FUZZ_CHECK(wrong != NULL ? wrong[0] != '\0' : line.key.size <= KV_KEY_MAX && line.value.size <= KV_VALUE_MAX);
    json_decref(object);
}

static void read_array(const char *text, size_t size)
{
    struct lines in;
    char *line;
    lines_begin_memory(&in, text, size);
    if (lines_next(&in, &line, &size) && array_begins(line, size)) {
        struct array array;
        array_open(&array, &in, line, size);
        for (json_t *object; (object = array_next(&array)) != nullptr; json_decref(object)) {
            FUZZ_CHECK(json_is_object(object) && array.problem == nullptr);
        }

        FUZZ_CHECK(array.problem == nullptr || (array.problem[0] != '\0' && array.line >= 1 && array.line <= in.number));
        array_close(&array);
    }
    lines_close(&in);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = must(calloc(size + 1, 1));
    bytes_copy(text, data, size);

    parse(text, size, false);
    parse(text, size, true);
    read_array(text, size);
    free(text);
    return 0;
}
