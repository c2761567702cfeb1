/* SPDX-License-Identifier: MIT
 *
 * Gossip beyond loopback needs a key, or the consent gossip_open. An agent with neither stays on loopback if it knows no other host.
 * Otherwise it does not start, because on loopback it would look healthy while it is cut off from its cluster.
 */
#ifndef HEARSAY_AGENT_REACH_H
#define HEARSAY_AGENT_REACH_H

#include "agent/base/places.h"
#include "agent/config/config.h"

#include <hearsay/hearsay_uv.h>

/* Call it when options has its keys. known has the members of the last run. If the agent has to stay on loopback, config->loopback and
 * options->bind get that address. Only an agent without a key and without consent resolves names here. */
bool reach_limit(struct config *config, const struct places *known, struct hearsay_uv_options *options, char *error, size_t size);
/* What to do when an agent on loopback is told to join another host. The text is static. */
const char *reach_advice(const struct config *config);

#endif
