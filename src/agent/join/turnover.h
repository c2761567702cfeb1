/* SPDX-License-Identifier: MIT
 *
 * Members that come and go. A container that is recreated on its volume has a new name, and its predecessor has stopped without a leave.
 * The agent marks each former name as left if it is failed within two minutes of the agent's join. If the agent ends sooner, the next one
 * takes over the remaining names. The original of a clone lives on, and is not touched.
 * This part also warns of the tag hearsay_forget_s where it has no effect, or would keep the halves of a split apart.
 */
#ifndef HEARSAY_AGENT_TURNOVER_H
#define HEARSAY_AGENT_TURNOVER_H

#include "agent/agent.h"
#include "agent/storage/used_names.h"

struct turnover {
    struct agent *agent;
    struct used_names *names;
    unsigned looks_left;    /* for the former names */
    const char *told_fault; /* of the tag; NULL = none */
};

void turnover_open(struct turnover *turnover, struct agent *agent, struct used_names *names);

#endif
