/* SPDX-License-Identifier: MIT
 *
 * A row of the store on disk: whatever its bytes are, each entry lies within it, and the reader moves on.
 */
#include "fuzz.h"

#include "core/base/bytes.h"
#include "driver/storage/pack.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct hearsay_bytes left = bytes_of(data, size);
    struct packed packed;

    for (size_t before = size; pack_next(&left, &packed); before = left.size) {
        uint64_t taken = (uint64_t)PACK_HEAD + packed.entry.key.size + packed.entry.value.size;
        FUZZ_CHECK(taken == packed.bytes.size && taken + left.size == before);
        (void)pack_is_sound(&packed);
    }
    return 0;
}
