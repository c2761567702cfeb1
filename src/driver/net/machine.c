/* SPDX-License-Identifier: MIT
 *
 * See machine.h.
 */
#include "driver/net/machine.h"

#include "common/address.h"
#include <string.h>
#include <stdlib.h>
#include <stdio.h>

#include <ifaddrs.h>

bool machine_has(const struct hearsay_address *address)
{
    struct ifaddrs *all, *at;
    if (getifaddrs(&all) != 0) {
        return false;
    }
    for (at = all; at != NULL; at = at->ifa_next) {
        struct hearsay_address own = {.size = 0};
        if (at->ifa_addr != NULL) {
            address_from_system(at->ifa_addr, &own);
            own.port = address->port;
        }
        if (own.size > 0 && address_is_same(&own, address)) {
            break;
        }
    }
    freeifaddrs(all);
    return at != NULL;
}

bool machine_is_here(const struct hearsay_address *bound, const struct hearsay_address *address)
{
    if (address_is_same(bound, address)) {
        return true;
    }
    return address->port == bound->port && address_is_any(bound) &&
           (address_is_any(address) || address_is_loopback(address) || machine_has(address));
}

bool machine_is_passing(const struct hearsay_address *address)
{
    enum { TEMPORARY = 0x01, DAD_FAILED = 0x08, DEPRECATED = 0x20, TENTATIVE = 0x40 };
    char wanted[33] = "", line[128], digits[33], flags[9];
    bool is_passing = false;
    FILE *file = address->size == 16 ? fopen("/proc/net/if_inet6", "re") : NULL;
    if (file == NULL) {
        return false;
    }
    for (size_t i = 0; i < 16; i++) {
        snprintf(wanted + 2 * i, 3, "%02x", address->bytes[i]);
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "%32s %*s %*s %*s %8s", digits, flags) == 2 && strcmp(digits, wanted) == 0) {
            is_passing = (strtoul(flags, NULL, 16) & (TEMPORARY | DAD_FAILED | DEPRECATED | TENTATIVE)) != 0;
        }
    }
    fclose(file);
    return is_passing;
}
