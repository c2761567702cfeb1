/* SPDX-License-Identifier: MIT
 *
 * The last writes of the agent's clients, and what an event that follows them must wait for. An event is faster than a write, which waits
 * for the disk of each member, and is fetched if it is large. So the members are asked to confirm those writes (core/turn/store_confirm.h).
 * Where nobody can be asked, or a member may never answer, a write only gets a *head start* of a second.
 *
 * Receivers do not wait for writes that an event names, because one sick member would then delay the events of all others.
 */
#ifndef HEARSAY_AGENT_OPS_RECENT_WRITES_H
#define HEARSAY_AGENT_OPS_RECENT_WRITES_H

#include "agent/agent.h"

constexpr size_t RECENT_WRITES_MAX = 32;

/* What an event waits for. */
struct write_wait {
    bool grants_head_start;
    uint64_t until; /* on the node's clock */
    size_t count;
    uint32_t tickets[RECENT_WRITES_MAX]; /* of the confirmations that are still open */
};

/* A client has begun to write a key. */
void recent_writes_add(struct agent *agent, struct hearsay_bytes key, size_t value_size, uint32_t ticket);
/* A client has changed the store in a way that nobody can be asked about. */
void recent_writes_add_change(struct agent *agent);
/* Takes each HEARSAY_PUT_DONE. is_for_client: a client waits for it. */
void recent_writes_on_report(struct agent *agent, const struct hearsay_event *report, bool is_for_client);

/* Asks the members about the writes so far. The caller has set grants_head_start, and flushes the node afterwards. */
void recent_writes_begin_wait(struct agent *agent, struct write_wait *wait);
/* The confirmation with this ticket is over. */
void recent_writes_take_ticket(struct write_wait *wait, uint32_t ticket);

#endif
