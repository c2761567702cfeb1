/* SPDX-License-Identifier: MIT
 *
 * Any bytes as a frame of a line to a hub. What is accepted keeps its meaning when a hub writes it again.
 */
#include "fuzz.h"

#include "core/base/bytes.h"
#include "core/wire/hub_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct hub_message m, again;
    if (!hub_message_read(bytes_of(data, size), &m)) {
        return 0;
    }

    struct buffer out = {.memory = &memory_system};
    FUZZ_CHECK(hub_message_write(&m, &out) && out.size <= size && hub_message_read(buffer_bytes(&out), &again));
    FUZZ_CHECK(again.kind == m.kind && again.token == m.token && again.offset == m.offset && again.taken == m.taken);
    FUZZ_CHECK(address_same_place(&again.to, &m.to) && address_same_place(&again.from, &m.from) && bytes_equal(again.body, m.body));
    buffer_deinit(&out);
    return 0;
}
