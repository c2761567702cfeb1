/* SPDX-License-Identifier: MIT
 *
 * See kv_writers.h.
 */
#include "agent/views/kv_writers.h"

#define REST_US_PER_MEMBER 20 /* between two readings of the members, so that unknown writers cost little */

struct kv_writer {
    uint64_t origin;
    size_t name; /* offset in names */
};

struct kv_writers {
    struct text list, names;
    size_t count;
    uint64_t read_at;
};

static int compare_origins(const void *a, const void *b)
{
    uint64_t x = ((const struct kv_writer *)a)->origin, y = ((const struct kv_writer *)b)->origin;
    return (x > y) - (x < y);
}

static void read_members(struct kv_writers *w, const struct agent *agent)
{
    struct hearsay_member member;
    text_clear(&w->list);
    text_clear(&w->names);
    w->count = 0;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member); w->count++) {
        struct kv_writer writer = {hearsay_store_origin(agent->node, member.name), w->names.size};
        text_put(&w->list, &writer, sizeof writer);
        text_put(&w->names, member.name, strlen(member.name) + 1);
    }
    if (w->count > 0) { /* an agent that has left can prune itself */
        qsort(w->list.data, w->count, sizeof(struct kv_writer), compare_origins);
    }
    w->read_at = hearsay_uv_now(agent->uv);
}

static const char *look_up(const struct kv_writers *w, uint64_t origin)
{
    const struct kv_writer wanted = {.origin = origin};
    const struct kv_writer *found = w->count == 0 ? NULL : bsearch(&wanted, w->list.data, w->count, sizeof wanted, compare_origins);
    return found == NULL ? NULL : w->names.data + found->name;
}

const char *kv_writers_find(struct agent *agent, const struct hearsay_entry *entry)
{
    if (agent->store.writers == NULL) {
        agent->store.writers = must(calloc(1, sizeof *agent->store.writers));
    }
    struct kv_writers *w = agent->store.writers;
    const char *name = look_up(w, entry->version.origin);
    if (name != NULL || hearsay_uv_now(agent->uv) - w->read_at < w->count * REST_US_PER_MEMBER) {
        return name;
    }
    read_members(w, agent);
    return look_up(w, entry->version.origin);
}

void kv_writers_deinit(struct agent *agent)
{
    if (agent->store.writers != NULL) {
        text_deinit(&agent->store.writers->list);
        text_deinit(&agent->store.writers->names);
        free(agent->store.writers);
        agent->store.writers = NULL;
    }
}
