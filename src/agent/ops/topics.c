/* SPDX-License-Identifier: MIT
 *
 * See topics.h.
 */
#include "agent/ops/topics.h"

#define LISTS 8192u

/* FNV-1a, because one pass over a key gives the topics of all its prefixes. */
uint64_t topic_extend(uint64_t topic, uint8_t byte)
{
    return (topic ^ byte) * UINT64_C(1099511628211);
}

uint64_t topic_of(unsigned subject, struct hearsay_bytes name)
{
    uint64_t topic = topic_extend(UINT64_C(14695981039346656037), (uint8_t)subject);
    for (size_t i = 0; i < name.size; i++) {
        topic = topic_extend(topic, name.data[i]);
    }
    return topic;
}

void topics_deinit(struct topics *topics)
{
    free(topics->lists);
    topics->lists = NULL;
}

void topics_add(struct topics *topics, struct waiter *waiter)
{
    if (topics->lists == NULL) {
        topics->lists = must(calloc(LISTS, sizeof(struct waiter *)));
    }
    LINKED_PREPEND(topics->lists[waiter->topic % LISTS], waiter);
}

void topics_remove(struct topics *topics, struct waiter *waiter)
{
    LINKED_REMOVE(topics->lists[waiter->topic % LISTS], waiter);
}

struct waiter *topics_list(const struct topics *topics, uint64_t topic)
{
    return topics->lists == NULL ? NULL : topics->lists[topic % LISTS];
}

void topics_wake(struct topics *topics, uint64_t topic, topics_waker *wake, void *owner)
{
    for (struct waiter *waiter = topics_list(topics, topic), *next; waiter != NULL; waiter = next) {
        next = waiter->next;
        if (waiter->topic == topic) {
            wake(owner, waiter);
        }
    }
}

void topics_wake_all(struct topics *topics, topics_waker *wake, void *owner)
{
    for (size_t i = 0; topics->lists != NULL && i < LISTS; i++) {
        for (struct waiter *waiter = topics->lists[i], *next; waiter != NULL; waiter = next) {
            next = waiter->next;
            wake(owner, waiter);
        }
    }
}

static void wake_key(struct topics *topics, struct hearsay_bytes key, topics_waker *wake, void *owner)
{
    uint64_t prefix = topic_of(TOPIC_PREFIX, bytes_of(NULL, 0));
    topics_wake(topics, prefix, wake, owner);
    for (size_t i = 0; i < key.size; i++) {
        prefix = topic_extend(prefix, key.data[i]);
        topics_wake(topics, prefix, wake, owner);
    }

    topics_wake(topics, topic_of(TOPIC_KEY, key), wake, owner);
}

bool topics_wake_keys(struct topics *topics, struct agent *agent, topics_waker *wake, void *owner)
{
    struct watch changes = {.next = WATCH_CHANGE, .number = topics->change};
    struct hearsay_entry entry;
    enum watch_step step;
    while ((step = ops_watch_next(agent, &changes, &entry)) == WATCH_CHANGE) {
        wake_key(topics, entry.key, wake, owner);
    }

    if (step == WATCH_RESET) {
        topics_wake_all(topics, wake, owner);
    }
    topics->change = changes.number;
    return step != WATCH_REFUSED;
}
