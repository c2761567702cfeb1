/* SPDX-License-Identifier: MIT
 *
 * Reports members that have services in the store but run without one, after a restart without --store or a return to Serf. Such a member
 * can neither update nor withdraw its services, so they keep their last state.
 *
 * A member's known abilities prove nothing: they are unknown at first, and in a large cluster they can be those of an earlier process for
 * minutes. So only a ping or an ack that has just arrived counts, and only until the member announces itself anew. Somebody probes each
 * member about once a second, and `status` collects the problems of all, so this needs no messages of its own.
 */
#ifndef HEARSAY_AGENT_STALE_H
#define HEARSAY_AGENT_STALE_H

#include "agent/agent.h"

struct stale {
    struct agent *agent;
    struct stale_node *first;
    uint64_t position; /* of views_next_storeless */
};

void stale_open(struct stale *stale, struct agent *agent);
void stale_close(struct stale *stale);

#endif
