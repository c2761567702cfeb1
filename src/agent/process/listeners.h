/* SPDX-License-Identifier: MIT
 *
 * Notices that the host has lost an address on which the agent serves clients. The socket stays open and reports no error, and no request
 * arrives that could fail, so the agent has to look by itself.
 */
#ifndef HEARSAY_AGENT_LISTENERS_H
#define HEARSAY_AGENT_LISTENERS_H

#include "agent/agent.h"

#define LISTENERS_MAX 4

struct listeners {
    const struct agent *agent;
    struct watched_listener {
        const char *title, *setting;
        struct hearsay_address address;
    } at[LISTENERS_MAX];
    size_t count;
    uint64_t due_ms; /* of the next look, on the loop's clock */
};

void listeners_open(struct listeners *all, struct agent *agent);
/* Ignores an address of size 0, which a listener has while it is off. The texts must outlive the agent. */
void listeners_watch(struct listeners *all, const char *title, const char *setting, const struct hearsay_address *address);

#endif
