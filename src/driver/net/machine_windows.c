/* SPDX-License-Identifier: MIT
 *
 * See machine.h. libuv leaves out the interfaces that are down, so the other systems do not use it.
 */
#include "driver/net/machine.h"

#include "common/address.h"

#ifdef _WIN32

#include <stdio.h>
#include <stdlib.h>

struct host_addresses machine_list()
{
    uv_interface_address_t *all;
    int count;
    if (uv_interface_addresses(&all, &count) != 0) {
        return (struct host_addresses){};
    }

    struct host_addresses host = {.at = calloc((size_t)count + 1, sizeof *host.at)};
    for (int i = 0; i < count && host.at != nullptr; i++) {
        struct host_address *entry = &host.at[host.count++];
        address_from_system((const struct sockaddr *)&all[i].address, &entry->address);
        snprintf(entry->interface, sizeof entry->interface, "%s", all[i].name);
        entry->subnet_bits = machine_mask_bits((const struct sockaddr *)&all[i].netmask, entry->address.size);
        entry->is_on_loopback = all[i].is_internal;
    }
    uv_free_interface_addresses(all, count);
    return host;
}

#endif
