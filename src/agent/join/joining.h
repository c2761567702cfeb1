/* SPDX-License-Identifier: MIT
 *
 * Meets the cluster in all the ways that were configured, and stops the agent if the cluster gives its name to another node.
 */
#ifndef HEARSAY_AGENT_JOINING_H
#define HEARSAY_AGENT_JOINING_H

#include "agent/agent.h"
#include "agent/keyring/given_key.h"

struct joining {
    struct agent *agent;
    struct given_key given_key;
    int64_t attempts;       /* of retry_join */
    char refusal[256];      /* the last seed's address that another cluster has, as it was logged */
    char failure[256];      /* of the last attempt */
    uint64_t silent_ms;     /* for how long at most half of the addresses to join have answered */
    bool has_warned;        /* that a trial has ended without proof */
    bool may_have_others;   /* in this attempt, some address may belong to a cluster */
    bool met_other_cluster; /* at the last address that was tried */
    unsigned times_alone;   /* attempts in a row that found only this agent */
    bool has_met;           /* retry_join has worked at least once */
};

/* former: "name/addr:port" of the members before the restart. The list is freed. */
void joining_start(struct joining *joining, struct agent *agent, struct words *former);

#endif
