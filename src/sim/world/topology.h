/* SPDX-License-Identifier: MIT
 *
 * Networks in which not every host reaches every other, and the settings that an operator gives their nodes. A topology is no fault: it
 * never heals, and network_is_cut does not report it.
 */
#ifndef HEARSAY_SIM_TOPOLOGY_H
#define HEARSAY_SIM_TOPOLOGY_H

#include <hearsay/hearsay.h>

#define TOPOLOGY_TAGS_MAX 3
#define TOPOLOGY_SITE_TAG "site"
#define TOPOLOGY_HUB_TAG "hearsay_hub"
#define TOPOLOGY_SEGMENT_TAG "hearsay_segment"

struct host;

enum topology_kind {
    TOPOLOGY_MESH,
    TOPOLOGY_NAT,     /* the other hosts can only open connections to hubs */
    TOPOLOGY_CLIENTS, /* the other hosts reach only hubs, and hubs reach them */
    TOPOLOGY_SITES,   /* only hubs reach hosts in other sites, and only the hubs there */
    TOPOLOGY_KINDS
};

struct topology {
    enum topology_kind kind;
    uint32_t hubs; /* the first hosts of the world, or with TOPOLOGY_SITES of each site */
};

extern const char *const topology_names[TOPOLOGY_KINDS];

bool topology_is_hub(const struct host *host);
bool topology_passes_datagram(const struct host *from, const struct host *to);
bool topology_passes_connection(const struct host *from, const struct host *to);
/* The address that the host's node advertises. It is virtual behind NAT. */
struct hearsay_address topology_address(const struct host *host);
/* Does a member with this address run on the host? */
bool topology_is_at(const struct host *host, const struct hearsay_address *address);
/* Writes the tags for the host's site, role and segment, and returns their number. */
size_t topology_tags(const struct host *host, struct hearsay_tag tags[TOPOLOGY_TAGS_MAX]);
/* Sets the address, and the tags and the key unless the options have their own. The options borrow `tags`. */
void topology_configure(const struct host *host, struct hearsay_options *options, struct hearsay_tag tags[TOPOLOGY_TAGS_MAX]);

#endif
