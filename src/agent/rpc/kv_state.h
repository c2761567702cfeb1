/* SPDX-License-Identifier: MIT
 *
 * Says in words whether the store can be written and whether it has all entries. Reads, readiness and the list of problems all ask here.
 */
#ifndef HEARSAY_AGENT_KV_STATE_H
#define HEARSAY_AGENT_KV_STATE_H

#include "agent/agent.h"

/* Each text is NULL if that is not the case, or if the store is off. The first four keep the agent from being ready. */
struct kv_state {
    const char *disk_fault;  /* writes fail */
    const char *clock_fault; /* writes are refused */
    const char *lacking;     /* entries are known to be missing */
    const char *unchecked;   /* the agent has not compared its store yet, which is normal after a start */
    const char *gap;         /* any reason why a read may miss entries: one of the last two, or a repair under way */
    bool is_brief;           /* the gap usually ends within seconds */
};

struct kv_state kv_state(const struct agent *agent);

#endif
