/* SPDX-License-Identifier: MIT
 *
 * Compares the two paths that read a line of an import, for the property test and the fuzz target.
 */
#ifndef HEARSAY_TESTS_ENTRY_LINE_PATHS_H
#define HEARSAY_TESTS_ENTRY_LINE_PATHS_H

#include "cli/kv/lines.h"

#define PATHS_NOW_MS UINT64_C(1800000000000)

enum paths { PATHS_FAST_DECLINES, PATHS_AGREE, PATHS_DIFFER };

/* A NUL follows the text. A line that the fast path declines has the general one's result or error, so those agree by themselves. */
static inline enum paths compare_paths(const char *text, size_t size, bool is_backup)
{
    struct line fast, general;
    struct text value = {0}; /* the paths share the room for it */
    bool is_taken = line_parse_simple(&fast, text, size, PATHS_NOW_MS);
    if (is_taken) {
        fast.value = text_set(&value, fast.value);
    }

    json_t *object;
    const char *wrong = line_parse_any(&general, &object, text, size, is_backup, PATHS_NOW_MS);
    bool is_same = is_taken && wrong == NULL && bytes_equal(fast.key, general.key) && bytes_equal(fast.value, general.value) &&
                   fast.ttl_ms == general.ttl_ms && fast.is_expired == general.is_expired;

    json_decref(object);
    text_deinit(&value);
    return !is_taken ? PATHS_FAST_DECLINES : is_same ? PATHS_AGREE : PATHS_DIFFER;
}

#endif
