/* SPDX-License-Identifier: MIT
 *
 * Clients that wait for news, found by what they wait for. Each waiter has one topic, which is a hash of a subject and a name. News wakes
 * only the waiters of its topic, so its cost does not grow with the others. RPC and HTTP each have such a table.
 */
#ifndef HEARSAY_AGENT_OPS_TOPICS_H
#define HEARSAY_AGENT_OPS_TOPICS_H

#include "agent/ops/ops.h"

enum topic_subject {
    TOPIC_KEY,    /* this key */
    TOPIC_PREFIX, /* all keys that begin so */
    TOPIC_OWN,    /* the owner of a table numbers its own subjects from here */
};

struct waiter {
    struct waiter *previous, *next;
    uint64_t topic;
};

/* All zero is an empty table. */
struct topics {
    struct waiter **lists;
    uint64_t change; /* the last one of the store that has woken its waiters */
};

/* It may remove this waiter, but no other. */
typedef void topics_waker(void *owner, struct waiter *waiter);

uint64_t topic_of(unsigned subject, struct hearsay_bytes name);
/* The topic of a name that is one byte longer. */
uint64_t topic_extend(uint64_t topic, uint8_t byte);

void topics_deinit(struct topics *topics);
void topics_add(struct topics *topics, struct waiter *waiter);
void topics_remove(struct topics *topics, struct waiter *waiter);
/* The list that has all waiters of this topic, and perhaps others. */
struct waiter *topics_list(const struct topics *topics, uint64_t topic);

void topics_wake(struct topics *topics, uint64_t topic, topics_waker *wake, void *owner);
void topics_wake_all(struct topics *topics, topics_waker *wake, void *owner);
/* Wakes the waiters of the keys that have changed since topics->change, and advances that number afterwards. If the node has forgotten
 * those changes, it wakes all. False if the agent refuses reads, so that it cannot tell. */
bool topics_wake_keys(struct topics *topics, struct agent *agent, topics_waker *wake, void *owner);

#endif
