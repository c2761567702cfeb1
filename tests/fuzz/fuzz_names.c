/* SPDX-License-Identifier: MIT
 *
 * The file `names`: each name that is read is a whole line of the file, and none is read twice.
 */
#include "fuzz.h"

#include "agent/storage/used_names.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct used_names names = {0};
    struct text content = {0}, lines = {0};
    text_puts(&lines, "\n");
    text_put(&lines, data, size);
    text_put(&content, lines.data, lines.size);
    used_names_parse(&names, content.data + 1, size);

    FUZZ_CHECK(names.count <= USED_NAMES_MAX);
    for (size_t i = 0; i < names.count; i++) {
        char *line = text_format("\n%s\n", names.at[i]);
        FUZZ_CHECK(strlen(line) > 2 && memmem(lines.data, lines.size, line, strlen(line)) != NULL);
        free(line);

        for (size_t k = 0; k < i; k++) {
            FUZZ_CHECK(strcmp(names.at[k], names.at[i]) != 0);
        }
    }

    text_deinit(&content);
    text_deinit(&lines);
    return 0;
}
