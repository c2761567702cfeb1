/* SPDX-License-Identifier: MIT
 *
 * The value of a share: any bytes are a number or none, and a number reads back from its plain form.
 */
#include "fuzz.h"

#include "driver/totals/totals.h"

#include <inttypes.h>
#include <stdio.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int64_t number, again;
    if (totals_parse((struct hearsay_bytes){data, size}, &number)) {
        char text[24];
        snprintf(text, sizeof text, "%" PRId64, number);
        FUZZ_CHECK(totals_parse(hearsay_string(text), &again) && again == number);
    }
    return 0;
}
