/* SPDX-License-Identifier: MIT
 *
 * A line of an import or a backup is refused, or gives an entry within the store's limits.
 */
#include "fuzz.h"

#include "cli/kv/lines.h"

static void parse(const char *text, size_t size, bool is_backup)
{
    struct line line;
    json_t *object;
    const char *wrong = line_parse(&line, &object, text, size, is_backup);

    FUZZ_CHECK(wrong != NULL ? wrong[0] != '\0' : line.key.size <= KV_KEY_MAX && line.value.size <= KV_VALUE_MAX);
    json_decref(object);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = must(calloc(size + 1, 1));
    bytes_copy(text, data, size);

    parse(text, size, false);
    parse(text, size, true);
    free(text);
    return 0;
}
