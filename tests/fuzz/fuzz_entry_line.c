/* SPDX-License-Identifier: MIT
 *
 * A line of an import or a backup: if the fast path takes it, the general one reads the same entry.
 */
#include "fuzz.h"

#include "../input/entry_line_paths.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = must(calloc(size + 1, 1));
    bytes_copy(text, data, size);

    FUZZ_CHECK(compare_paths(text, size, false) != PATHS_DIFFER);
    FUZZ_CHECK(compare_paths(text, size, true) != PATHS_DIFFER);
    free(text);
    return 0;
}
