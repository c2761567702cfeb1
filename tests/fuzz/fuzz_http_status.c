/* SPDX-License-Identifier: MIT
 *
 * What a server answers to a health check: the parts lie inside the response, and a verdict that is complete stays as it is.
 */
#include "fuzz.h"

#include "agent/services/http_status.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    struct http_status all = http_status_read((const char *)data, size), half = http_status_read((const char *)data, size / 2);
    FUZZ_CHECK(all.line.data >= data && all.line.data + all.line.size <= data + size);
    FUZZ_CHECK(all.body.data >= data && all.body.data + all.body.size <= data + size);
    FUZZ_CHECK(all.line.size + all.body.size <= size);
    FUZZ_CHECK(!half.is_complete || (all.is_complete && all.code == half.code && all.body.size == half.body.size));
    return 0;
}
