/* SPDX-License-Identifier: MIT
 *
 * See stale.h.
 */
#include "agent/services/stale.h"

#include "agent/log/problems.h"
#include "core/turn/store_view.h"

#define PATIENCE_MS 5000 /* the services of a new process may arrive before the news of its start */
#define SHOWN_MS 10000   /* each check renews the problem; this ends the entry that stands for those beyond the limit */

struct stale_node {
    struct stale_node *next;
    uint32_t incarnation; /* a restart changes this or the next */
    uint64_t status_ltime;
    uint64_t since_ms;
    char name[];
};

static const struct hearsay_problem_kind services_stale = {
    "services-stale", HEARSAY_WARNING, false,
    "Restart that member with --store, or remove its services with `hearsay service prune NAME`."};

static bool first_service(const struct agent *agent, const char *node, struct hearsay_service *service)
{
    return hearsay_services_instance_after(agent->catalog, hearsay_uv_now(agent->uv), node, bytes_of("", 0), bytes_of("", 0), service);
}

static bool is_unchanged(const struct agent *agent, const struct stale_node *node)
{
    struct hearsay_member m;
    bool is_up = hearsay_find_member(agent->node, node->name, &m) && (m.status == HEARSAY_ALIVE || m.status == HEARSAY_SUSPECT);
    return is_up && (m.abilities & HEARSAY_CAN_STORE) == 0 && m.incarnation == node->incarnation && m.status_ltime == node->status_ltime;
}

static bool is_listed(const struct stale *stale, const char *name)
{
    const struct stale_node *node = stale->first;
    while (node != NULL && strcmp(node->name, name) != 0) {
        node = node->next;
    }
    return node != NULL;
}

static void forget_changed(struct stale *stale)
{
    struct hearsay_service service;
    for (struct stale_node **link = &stale->first, *node; (node = *link) != NULL;) {
        if (is_unchanged(stale->agent, node) && first_service(stale->agent, node->name, &service)) {
            link = &node->next;
        } else {
            problem_end(&services_stale, node->name);
            *link = node->next;
            free(node);
        }
    }
}

static void add_newly_heard(struct stale *stale)
{
    const struct agent *agent = stale->agent;
    struct hearsay_service service;

    for (struct hearsay_member m; views_next_storeless(agent->node, &stale->position, &m);) {
        if (first_service(agent, m.name, &service) && !is_listed(stale, m.name)) {
            size_t size = strlen(m.name) + 1;
            struct stale_node *node = must(malloc(sizeof *node + size));
            *node = (struct stale_node){stale->first, m.incarnation, m.status_ltime, uv_now(agent->loop)};
            memcpy(node->name, m.name, size);
            stale->first = node;
        }
    }
}

static void report(const struct agent *agent, const struct stale_node *node)
{
    struct hearsay_service service;
    if (uv_now(agent->loop) - node->since_ms >= PATIENCE_MS && first_service(agent, node->name, &service)) {
        problem_seen(&services_stale, node->name, SHOWN_MS,
                     "Member %s runs without a store, so its services, such as %.*s, keep their last state even if they fail.", node->name,
                     (int)service.name.size, (const char *)service.name.data);
    }
}

static void check(void *part)
{
    struct stale *stale = part;
    if (stale->agent->state != AGENT_IS_RUNNING) {
        return;
    }

    forget_changed(stale);
    add_newly_heard(stale);
    for (const struct stale_node *node = stale->first; node != NULL; node = node->next) {
        report(stale->agent, node);
    }
}

void stale_open(struct stale *stale, struct agent *agent)
{
    *stale = (struct stale){.agent = agent};
    agent_on(agent, AGENT_CHECK, check, stale);
}

void stale_close(struct stale *stale)
{
    for (struct stale_node *node; (node = stale->first) != NULL; free(node)) {
        stale->first = node->next;
    }
}
