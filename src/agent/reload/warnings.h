/* SPDX-License-Identifier: MIT
 *
 * The warnings about a configuration that the agent logs once it runs, for `hearsay validate`. Each comes from the function that the agent
 * calls for it, so this file only stands in for the running parts.
 */
#ifndef HEARSAY_AGENT_WARNINGS_H
#define HEARSAY_AGENT_WARNINGS_H

#include "agent/config/config.h"

#include <hearsay/hearsay_uv.h>

/* The configuration must have passed preflight's checks, which also make the options. Not for a running agent: it uses and frees the list
 * of problems. Returns false if the agent lacks a key to gossip where Serf would. */
bool warnings_log(struct config *config, struct hearsay_uv_options *options);

#endif
