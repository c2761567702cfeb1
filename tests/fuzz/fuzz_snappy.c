/* SPDX-License-Identifier: MIT
 *
 * Snappy: any bytes give a text within the limit, or none. The memory that they cost is bounded by their own size.
 */
#include "fuzz.h"

#include "core/wire/snappy.h"

#define LIMIT 262144U

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer out;
    buffer_init(&out, &memory_system);
    enum snappy_result result = snappy_decompress(bytes_of(data, size), LIMIT, &out);
    FUZZ_CHECK(out.size <= LIMIT && (result == SNAPPY_OK || out.size == 0));
    FUZZ_CHECK(out.capacity <= 4096 + 64 * size);
    buffer_deinit(&out);
    return 0;
}
