/* SPDX-License-Identifier: MIT
 *
 * handlers.lock: whatever stands before it, a note is found, and a further note never lets an event run more often.
 */
#include "fuzz.h"

#include "agent/base/text.h"
#include "agent/handlers/lock_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct note_key key = {0xa, 0xb, 1};
    char *notes = must(strndup(size == 0 ? "" : (const char *)data, size));
    key.reader = lock_file_writer(notes, key);
    enum fate before = lock_file_fate(notes, key);

    for (enum fate fate = FATE_OPEN; fate < FATES; fate++) {
        char *longer = text_format("%s\n%s\n", notes, lock_file_line(key, fate).text);
        FUZZ_CHECK(lock_file_fate(longer, key) >= fate && lock_file_fate(longer, key) >= before);
        free(longer);
    }

    free(notes);
    return 0;
}
