/* SPDX-License-Identifier: MIT
 *
 * See ops.h. A watcher of keys that is further behind than the node remembers gets everything again. A watcher of services gets the whole
 * result anew, so it sees only the last of several changes.
 *
 * A watcher whose list of keys was incomplete also gets everything again, once the store is complete. Every client must handle a reset,
 * whereas a new kind of record, or an end of a list without its beginning, could mislead it.
 */
#include "agent/ops/ops.h"

void ops_watch_keys(const struct agent *agent, struct watch *watch, struct hearsay_bytes prefix, uint64_t after)
{
    uint64_t newest = ops_newest_change(agent);
    *watch = (struct watch){.next = WATCH_CHANGE, .number = after == UINT64_MAX ? newest : after};
    if (after == 0 || watch->number > newest) {
        watch->next = WATCH_RESET;
    }
    text_put(&watch->name, prefix.data, prefix.size);
}

void ops_watch_services(struct watch *watch, const struct catalog_query *query)
{
    *watch = (struct watch){.next = WATCH_RESET, .is_of_services = true, .query = *query};
    watch->query.name = text_set(&watch->name, query->name);
    watch->query.tag = text_set(&watch->tag, query->tag);
    watch->query.node = text_set(&watch->node, query->node);
}

static enum watch_step next_of_services(const struct agent *agent, struct watch *watch)
{
    uint64_t index = ops_catalog_index(agent, watch->query.name), known = watch->digest;
    bool is_first = watch->next == WATCH_RESET;
    if (is_first || index != watch->number) {
        watch->digest = ops_catalog_digest(agent, &watch->query);
    }
    watch->number = index;
    watch->next = WATCH_SERVICES;
    return is_first || watch->digest != known ? WATCH_SERVICES : WATCH_NOTHING;
}

static bool has_become_complete(struct agent *agent, const struct watch *watch)
{
    if (!watch->is_incomplete) {
        return false;
    }
    ops_follow_gap(agent);
    return ops_gap(agent, NEED_ALL_ENTRIES) == NULL;
}

enum watch_step ops_watch_next(struct agent *agent, struct watch *watch, struct hearsay_entry *entry)
{
    struct hearsay_bytes prefix = text_bytes(&watch->name), after = text_bytes(&watch->after);
    if (watch->next == WATCH_NOTHING) {
        return WATCH_NOTHING;
    }
    if (ops_check_action(agent, HEARSAY_ACTION_READ).code != OP_OK) {
        watch->next = WATCH_NOTHING;
        return WATCH_REFUSED;
    }

    if (watch->is_of_services) {
        ops_follow_gap(agent);
        return next_of_services(agent, watch);
    }

    if (watch->next == WATCH_ENTRY && hearsay_next_entry(agent->node, prefix, &after, entry)) {
        text_set(&watch->after, entry->key);
        return WATCH_ENTRY;
    }
    if (watch->next == WATCH_ENTRY) {
        watch->next = WATCH_CHANGE;
        watch->is_incomplete = ops_gap(agent, NEED_ALL_ENTRIES) != NULL;
        return WATCH_LISTED;
    }

    if (watch->next == WATCH_CHANGE) {
        enum hearsay_change found = hearsay_next_change(agent->node, prefix, &watch->number, entry);
        if (found == HEARSAY_CHANGE_FOUND) {
            return WATCH_CHANGE;
        }
        if (found == HEARSAY_CHANGE_NONE && !has_become_complete(agent, watch)) {
            return WATCH_NOTHING;
        }
    }

    watch->next = WATCH_ENTRY;
    watch->number = ops_newest_change(agent); /* what changes during the list follows it as a change */
    text_clear(&watch->after);
    return WATCH_RESET;
}

bool ops_has_changed(const struct agent *agent, struct hearsay_bytes key, bool is_prefix, bool hides_services, uint64_t after)
{
    struct hearsay_entry entry;
    enum hearsay_change found;
    bool is_irrelevant;
    do {
        found = hearsay_next_change(agent->node, key, &after, &entry);
        is_irrelevant = found == HEARSAY_CHANGE_FOUND &&
                        (is_prefix ? hides_services && bytes_begin_with(entry.key, HEARSAY_SERVICE_PREFIX) : entry.key.size != key.size);
    } while (is_irrelevant);
    return found != HEARSAY_CHANGE_NONE;
}

void ops_watch_deinit(struct watch *watch)
{
    text_deinit(&watch->name);
    text_deinit(&watch->after);
    text_deinit(&watch->tag);
    text_deinit(&watch->node);
}
