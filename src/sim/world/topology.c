/* SPDX-License-Identifier: MIT
 *
 * See topology.h.
 */
#include "sim/world/topology.h"

#include "core/base/virtual_address.h"
#include "sim/world/cipher.h"
#include "sim/world/host.h"

const char *const topology_names[TOPOLOGY_KINDS] = {"mesh", "nat", "clients", "sites"};

static enum topology_kind kind_at(const struct host *host)
{
    return host->world->options.topology.kind;
}

static const struct site *site_of(const struct host *host)
{
    const struct sites *sites = host->world->options.sites;
    return &sites->list[sites_of(sites, host->number)];
}

bool topology_is_hub(const struct host *host)
{
    uint32_t first = kind_at(host) == TOPOLOGY_SITES ? site_of(host)->first : 0;
    return host->number - first < host->world->options.topology.hubs;
}

static bool is_behind_nat(const struct host *host)
{
    return kind_at(host) == TOPOLOGY_NAT && !topology_is_hub(host);
}

bool topology_passes_connection(const struct host *from, const struct host *to)
{
    switch (kind_at(from)) {
    case TOPOLOGY_NAT:
        return topology_is_hub(to);
    case TOPOLOGY_CLIENTS:
        return from == to || topology_is_hub(from) || topology_is_hub(to);
    case TOPOLOGY_SITES:
        return site_of(from) == site_of(to) || (topology_is_hub(from) && topology_is_hub(to));
    default:
        return true;
    }
}

bool topology_passes_datagram(const struct host *from, const struct host *to)
{
    return topology_passes_connection(from, to) && !is_behind_nat(from);
}

struct hearsay_address topology_address(const struct host *host)
{
    struct hearsay_address real = world_address(host->place);
    return is_behind_nat(host) ? address_virtual(host->name, &real) : real;
}

bool topology_is_at(const struct host *host, const struct hearsay_address *address)
{
    struct hearsay_address own = topology_address(host);
    return is_behind_nat(host) ? address_same_place(address, &own) : world_find(host->world, address) == host;
}

size_t topology_tags(const struct host *host, struct hearsay_tag tags[TOPOLOGY_TAGS_MAX])
{
    size_t count = host_site_tag(host, &tags[0]);
    if (topology_is_hub(host)) {
        tags[count++] = (struct hearsay_tag){TOPOLOGY_HUB_TAG, "1"};
    }

    if (kind_at(host) == TOPOLOGY_SITES) {
        tags[count++] = (struct hearsay_tag){TOPOLOGY_SEGMENT_TAG, site_of(host)->name};
    } else if (kind_at(host) == TOPOLOGY_CLIENTS && !topology_is_hub(host)) {
        tags[count++] = (struct hearsay_tag){TOPOLOGY_SEGMENT_TAG, host->name};
    }
    return count;
}

void topology_configure(const struct host *host, struct hearsay_options *options, struct hearsay_tag tags[TOPOLOGY_TAGS_MAX])
{
    if (!address_is_virtual(&options->advertise)) {
        options->advertise = topology_address(host);
    }

    if (options->tag_count == 0 && options->personality == HEARSAY_SERF) {
        options->site_tag = host_site_tag(host, &tags[0]) ? tags[0].key : options->site_tag;
        options->tags = tags;
        options->tag_count = topology_tags(host, tags);
    }

    if (host->world->options.topology.hubs > 0 && options->key_count == 0) {
        options->cipher = cipher_toy(&host->world->nonces);
        options->keys[options->key_count++] = (struct hearsay_key){.size = 16};
    }
}
