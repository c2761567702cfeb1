/* SPDX-License-Identifier: MIT
 *
 * Deletes the entries of services whose nodes are gone: soon after a node has left or was reaped, and after a long wait if it is merely
 * unknown, since it may still be booting. Each holder of the store adds a pause by its rank among the names, so mostly one does the work.
 */
#ifndef HEARSAY_AGENT_LEFTOVERS_H
#define HEARSAY_AGENT_LEFTOVERS_H

#include "agent/agent.h"

#include <jansson.h>

struct leftovers {
    struct agent *agent;
    uint64_t patience_ms; /* for unknown nodes; set it before leftovers_open */
    json_t *due;          /* by the name of a node that is gone: when its entries go, on the loop's clock */
    struct text cursor;   /* of the walk under way */
    int64_t ripe_ms;      /* that walk deletes what was due by then */
};

void leftovers_open(struct leftovers *l, struct agent *agent);
void leftovers_close(struct leftovers *l);
/* Deletes and counts one slice of the entries of another node. An empty name stands for all nodes that are unknown or have left. The
 * cursor is empty before the first slice and after the last. Returns HEARSAY_ERR_RESERVED for a running node, unless it is known to have
 * no store. */
hearsay_err leftovers_prune(struct agent *agent, const char *node, struct text *cursor, uint64_t *removed);

#endif
