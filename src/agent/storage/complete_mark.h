/* SPDX-License-Identifier: MIT
 *
 * The empty file `store.complete` says that the store beside it was once complete in its cluster. Only such a store is worth serving when
 * the agent restarts and reaches nobody (ops_is_stranded). The mark goes with the store, with the cluster's id, and at an eviction.
 */
#ifndef HEARSAY_AGENT_COMPLETE_MARK_H
#define HEARSAY_AGENT_COMPLETE_MARK_H

#include "agent/agent.h"

/* Call it before the node opens the store in its data directory. It keeps agent->was_complete and has_met_store up to date.
 * False after a read error. */
bool complete_mark_open(struct agent *agent, char *error, size_t size);

#endif
