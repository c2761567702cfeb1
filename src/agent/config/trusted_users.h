/* SPDX-License-Identifier: MIT
 *
 * The setting trusted_users: names and numbers of local users, or "all". Names are looked up once, because that may wait for a directory
 * server. agent/access/caller.h says what these users may do.
 */
#ifndef HEARSAY_AGENT_CONFIG_TRUSTED_USERS_H
#define HEARSAY_AGENT_CONFIG_TRUSTED_USERS_H

#include "agent/config/config.h"

/* Fills in config->trusted_ids. It may run on any thread. */
bool trusted_users_resolve(struct config *config, char *error, size_t size);
bool trusted_users_are_all(const struct config *config);
bool trusted_users_have(const struct config *config, uint32_t user);

#endif
