/* SPDX-License-Identifier: MIT
 *
 * Finds the member that wrote an entry. A version has only a hash of the writer's name, so we keep the members sorted by that hash.
 */
#ifndef HEARSAY_AGENT_KV_WRITERS_H
#define HEARSAY_AGENT_KV_WRITERS_H

#include "agent/agent.h"

/* The name is valid until the next call. NULL if no known member wrote it. */
const char *kv_writers_find(struct agent *agent, const struct hearsay_entry *entry);
void kv_writers_deinit(struct agent *agent);

#endif
