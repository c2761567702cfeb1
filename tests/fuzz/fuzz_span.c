/* SPDX-License-Identifier: MIT
 *
 * Durations: any text is one or none, never negative, and blanks around it do not matter.
 */
#include "fuzz.h"

#include "common/input/span.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int64_t ms = -1, again = -1;
    char *text = calloc(1, size + 3);
    if (text == NULL) {
        return 0;
    }
    memcpy(text + 1, data, size);
    for (int i = 0; i < 3; i++) {
        enum span_bare bare = (enum span_bare[]){SPAN_UNIT_NEEDED, SPAN_BARE_MS, SPAN_BARE_SECONDS}[i];
        text[0] = ' ';
        bool is_span = span_read(text + 1, bare, &ms);
        FUZZ_CHECK(!is_span || ms >= 0);
        FUZZ_CHECK(span_read(text, bare, &again) == is_span && (!is_span || again == ms));
    }
    free(text);
    return 0;
}
