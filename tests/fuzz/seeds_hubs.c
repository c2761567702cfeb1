/* SPDX-License-Identifier: MIT
 *
 * One frame of each kind that a line to a hub carries.
 */
#include "seeds.h"

#include "core/base/virtual_address.h"
#include "core/wire/hub_message.h"

void seeds_hubs(void)
{
    struct hearsay_address real = {.bytes = {10, 0, 0, 1}, .size = 4, .port = 7946};
    struct hub_message m = {HUB_HELLO, real, address_virtual("n2", &real), 7, 4096, 100, bytes_of_string("n1")};
    struct buffer out = {.memory = &memory_system};

    for (; m.kind < HUB_KINDS; m.kind++) {
        if (!hub_message_write(&m, &out)) {
            seed_stop("hub_message", "out of memory");
        }
        seed("hub_message", -1, buffer_bytes(&out));
    }
    buffer_deinit(&out);
}
