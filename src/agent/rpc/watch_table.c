/* SPDX-License-Identifier: MIT
 *
 * See watch_table.h.
 */
#include "agent/rpc/watch_table.h"

struct watching {
    struct topics asleep;
    struct waiter *awake;
    uint32_t count, awake_count, service_count;
    uint64_t catalog_index; /* at the last look */
};

static uint64_t topic_of_services(void)
{
    return topic_of(TOPIC_OWN, bytes_of(NULL, 0));
}

static void add_awake(struct watching *all, struct waiter *waiter)
{
    LINKED_APPEND(all->awake, waiter);
    all->awake_count++;
}

static void remove_awake(struct watching *all, struct waiter *waiter)
{
    LINKED_REMOVE(all->awake, waiter);
    all->awake_count--;
}

/* A watch of keys skips the changes that it has slept through. Otherwise the node could forget them, and the client would get a reset. */
static void wake(void *part, struct waiter *waiter)
{
    struct watching *all = part;
    struct subscription *s = (struct subscription *)waiter;
    if (s->kind == FOLLOWS_KEYS && s->watch.number < all->asleep.change) {
        s->watch.number = all->asleep.change;
    }

    s->is_asleep = false;
    topics_remove(&all->asleep, waiter);
    add_awake(all, waiter);
}

void watch_table_put_to_sleep(struct subscription *s)
{
    struct watching *all = s->session->agent->watching;
    s->is_asleep = true;
    remove_awake(all, &s->waiter);
    topics_add(&all->asleep, &s->waiter);
}

static void wake_those_with_news(struct agent *agent, struct watching *all)
{
    if (!topics_wake_keys(&all->asleep, agent, wake, all)) {
        topics_wake_all(&all->asleep, wake, all);
    }
    if (all->service_count == 0) {
        return;
    }

    ops_follow_gap(agent);
    uint64_t index = ops_catalog_index(agent, bytes_of(NULL, 0));
    if (index != all->catalog_index) {
        all->catalog_index = index;
        topics_wake(&all->asleep, topic_of_services(), wake, all);
    }
}

void watch_table_add(struct subscription *s)
{
    struct agent *agent = s->session->agent;
    if (agent->watching == NULL) {
        agent->watching = must(calloc(1, sizeof *agent->watching));
        agent->watching->asleep.change = ops_newest_change(agent);
    }

    s->waiter.topic = s->kind == FOLLOWS_KEYS ? topic_of(TOPIC_PREFIX, text_bytes(&s->watch.name)) : topic_of_services();
    add_awake(agent->watching, &s->waiter);
    agent->watching->count++;
    agent->watching->service_count += s->kind == FOLLOWS_SERVICES;
    agent_changed(agent);
}

void watch_table_remove(struct subscription *s)
{
    struct agent *agent = s->session->agent;
    struct watching *all = agent->watching;
    if (s->is_asleep) {
        topics_remove(&all->asleep, &s->waiter);
    } else {
        remove_awake(all, &s->waiter);
    }

    all->service_count -= s->kind == FOLLOWS_SERVICES;
    if (--all->count == 0) {
        topics_deinit(&all->asleep);
        free(all);
        agent->watching = NULL;
    }
}

uint32_t watch_table_wake(struct agent *agent)
{
    if (agent->watching == NULL) {
        return 0;
    }
    wake_those_with_news(agent, agent->watching);
    return agent->watching->awake_count;
}

struct subscription *watch_table_next_awake(struct agent *agent)
{
    struct watching *all = agent->watching;
    struct waiter *first = all->awake;
    if (first != NULL) {
        remove_awake(all, first);
        add_awake(all, first);
    }
    return (struct subscription *)first;
}
