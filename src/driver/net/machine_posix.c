/* SPDX-License-Identifier: MIT
 *
 * See machine.h.
 */
#include "driver/net/machine.h"

#include "common/address.h"
#include "driver/net/no_netlink.h"
#include "driver/system.h"

#ifndef _WIN32

#include <ifaddrs.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

static struct host_address read_entry(const struct ifaddrs *at)
{
    struct host_address entry = {.is_down = (at->ifa_flags & IFF_UP) == 0,
                                 .lacks_carrier = (at->ifa_flags & IFF_RUNNING) == 0,
                                 .is_on_loopback = (at->ifa_flags & IFF_LOOPBACK) != 0,
                                 .is_point_to_point = (at->ifa_flags & IFF_POINTOPOINT) != 0};
    if (at->ifa_addr != NULL) {
        address_from_system(at->ifa_addr, &entry.address);
    }

    snprintf(entry.interface, sizeof entry.interface, "%s", at->ifa_name);
    entry.subnet_bits = at->ifa_netmask == NULL ? entry.address.size * 8 : machine_mask_bits(at->ifa_netmask, entry.address.size);
    return entry;
}

static void mark_passing(void *context, const uint8_t address[16])
{
    const struct host_addresses *host = context;
    for (size_t i = 0; i < host->count; i++) {
        struct host_address *entry = &host->at[i];
        entry->is_passing |= entry->address.size == 16 && memcmp(entry->address.bytes, address, 16) == 0;
    }
}

static bool has_routable_ipv6(const struct host_addresses *host)
{
    for (size_t i = 0; i < host->count; i++) {
        if (host->at[i].address.size == 16 && host_address_is_routable(&host->at[i].address)) {
            return true;
        }
    }
    return false;
}

static void add_host_address(void *context, const struct ifaddrs *at)
{
    struct host_addresses *host = context;
    host->at[host->count] = read_entry(at);
    host->count += host->at[host->count].address.size > 0;
}

static struct host_addresses list_from_entries(const struct ifaddrs *all)
{
    size_t most = 1;
    for (const struct ifaddrs *at = all; at != NULL; at = at->ifa_next) {
        most++;
    }

    struct host_addresses host = {.at = calloc(most, sizeof *host.at)};
    for (const struct ifaddrs *at = all; at != NULL && host.at != NULL; at = at->ifa_next) {
        add_host_address(&host, at);
    }
    return host;
}

static struct host_addresses list_without_netlink(void)
{
    struct host_addresses host = {.at = calloc((size_t)2 * NO_NETLINK_ADDRESSES_MAX, sizeof *host.at)};
    if (host.at != NULL) {
        no_netlink_visit(add_host_address, &host);
    }
    return host;
}

/* A passing failure, such as a lack of descriptors, gives an empty list. A partial list would make the other addresses seem gone. */
static bool is_netlink_forbidden(int error)
{
    return error == EAFNOSUPPORT || error == EPROTONOSUPPORT || error == EPERM || error == EACCES;
}

struct host_addresses machine_list(void)
{
    struct host_addresses host = {0};
    struct ifaddrs *all;
    int result = getifaddrs(&all);
    if (result == 0) {
        host = list_from_entries(all);
        freeifaddrs(all);
    } else if (is_netlink_forbidden(errno)) {
        host = list_without_netlink();
    }

    if (has_routable_ipv6(&host)) {
        system_visit_passing(mark_passing, &host);
    }
    return host;
}

#endif
