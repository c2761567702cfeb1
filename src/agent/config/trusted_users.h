/* SPDX-License-Identifier: MIT
 *
 * The setting trusted_users: names and numbers of local users, or "all". Names are looked up only at a start or a reload, because that may
 * wait for a directory server. agent/access/caller.h says what these users may do.
 */
#ifndef HEARSAY_AGENT_CONFIG_TRUSTED_USERS_H
#define HEARSAY_AGENT_CONFIG_TRUSTED_USERS_H

#include "agent/config/config.h"

/* Fills in config->trusted_ids, once the tokens are known. It may run on any thread. An unknown name is no error, because it admits nobody,
 * and a removed account must not take the host out of its cluster. */
bool trusted_users_resolve(struct config *config, char *error, size_t size);
/* For a check of the files, in which an unknown name is likely to be a typo. */
[[nodiscard]] bool trusted_users_are_known(const struct config *config, char *error, size_t size);
bool trusted_users_are_all(const struct config *config);
bool trusted_users_have(const struct config *config, uint32_t user);

#endif
