/* SPDX-License-Identifier: MIT
 *
 * Would the agent start with this configuration? A reload and migrate-check run the checks that the parts make when they open. Nothing is
 * opened or written, so ports and the data directory are not tried.
 */
#ifndef HEARSAY_AGENT_PREFLIGHT_H
#define HEARSAY_AGENT_PREFLIGHT_H

#include "agent/config/setup.h"

/* Is the value of this key HOST[:PORT], or NULL? */
bool preflight_address(const char *key, const char *value, char *error, size_t size);
/* Resolves the secrets, and checks the parts and the options of the node. */
bool preflight_all(struct config *config, char *error, size_t size);
/* The same for a command, which also logs the warnings of the agent's start. A missing key is only a warning, and sets *lacks_key if the
 * agent would refuse to start or would move to loopback. */
bool preflight_and_warn(struct config *config, bool *lacks_key, char *error, size_t size);

#endif
