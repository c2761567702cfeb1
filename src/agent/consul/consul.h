/* SPDX-License-Identifier: MIT
 *
 * The part of Consul's HTTP API that needs no consensus, on an address of its own (doc/consul.md). It translates between Consul's JSON and
 * the catalog, the registry and the store, and keeps no data.
 */
#ifndef HEARSAY_AGENT_CONSUL_H
#define HEARSAY_AGENT_CONSUL_H

#include "agent/web/web.h"

struct consul {
    struct web_listener listener; /* first: its callbacks get a pointer to it */
    uint64_t member_changes;
};

/* Checks the settings without listening. */
bool consul_check(const struct config *config, char *error, size_t size);
/* Listens, if an address is set. */
bool consul_open(struct consul *consul, struct web *web, char *error, size_t size);

#endif
