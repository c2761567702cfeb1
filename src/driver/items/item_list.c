/* SPDX-License-Identifier: MIT
 *
 * See item_list.h. An item displaces only older ones and stalled transfers. Unfinished items together displace at most a quarter of the
 * limit, unless there is only one: otherwise a member could empty the folder with manifests alone.
 */
#include "driver/items/item_list.h"

#include <stdlib.h>
#include <string.h>

#define CLOCK_AHEAD_MAX_MS 600000
#define STALLED_MS 60000

struct item_sum {
    uint64_t bytes, count;
};

void item_list_deinit(struct item_list *l)
{
    while (l->count > 0) {
        free(l->records[--l->count]);
    }
}

struct item_record *item_list_find(const struct item_list *l, const char *id)
{
    for (size_t i = 0; i < l->count; i++) {
        if (strcmp(l->records[i]->manifest.id, id) == 0) {
            return l->records[i];
        }
    }
    return NULL;
}

struct item_record *item_list_enter(struct item_list *l, const struct manifest *m)
{
    struct item_record *r = item_list_find(l, m->id);
    if (r != NULL) {
        return r;
    }
    for (size_t i = l->count; l->count == ITEM_LIST_MAX && i-- > 0;) {
        if (!l->records[i]->is_on_disk) {
            free(l->records[i]);
            memmove(l->records + i, l->records + i + 1, (--l->count - i) * sizeof(struct item_record *));
        }
    }
    if (l->count == ITEM_LIST_MAX || (r = malloc(sizeof *r)) == NULL) {
        return NULL;
    }
    *r = (struct item_record){.manifest = *m, .state = HEARSAY_ITEM_IS_DROPPED};
    size_t at = l->count++;
    for (; at > 0 && manifest_is_newer(m, &l->records[at - 1]->manifest); at--) {
        l->records[at] = l->records[at - 1];
    }
    return l->records[at] = r;
}

const struct item_record *item_list_current(const struct item_list *l, const char *name)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->records[i]->is_accepted && strcmp(l->records[i]->manifest.name, name) == 0) {
            return l->records[i];
        }
    }
    return NULL;
}

bool item_list_is_replaced(const struct item_list *l, const struct item_record *r)
{
    const struct item_record *current = item_list_current(l, r->manifest.name);
    return current != NULL && manifest_is_newer(&current->manifest, &r->manifest);
}

bool item_list_is_expired(const struct item_list *l, const struct item_record *r, uint64_t now_ms)
{
    return l->age_max_ms > 0 && r->manifest.sent_ms + l->age_max_ms <= now_ms;
}

static bool is_stalled_item(const struct item_record *r, uint64_t now_ms)
{
    return !r->is_accepted && r->state != HEARSAY_ITEM_IS_CHECKING && r->active_ms + STALLED_MS < now_ms;
}

static void add_to_sum(struct item_sum *sum, const struct item_record *r, bool counts)
{
    sum->bytes += counts ? r->manifest.size : 0;
    sum->count += counts;
}

static bool sum_fits(const struct item_list *l, struct item_sum sum, unsigned times)
{
    return sum.bytes * times <= l->bytes_max && sum.count * times <= ITEM_LIST_ON_DISK_MAX;
}

static const char *refusal_for_space(const struct item_list *l, const struct item_record *r, uint64_t now_ms, bool *is_for_now)
{
    struct item_sum all = {r->manifest.size, 1}, newer = all, newer_accepted = all, unfinished = all;
    for (size_t i = 0; i < l->count; i++) {
        const struct item_record *other = l->records[i];
        if (other != r && other->is_on_disk && !is_stalled_item(other, now_ms)) {
            bool is_newer = manifest_is_newer(&other->manifest, &r->manifest);
            add_to_sum(&all, other, true);
            add_to_sum(&newer, other, is_newer);
            add_to_sum(&newer_accepted, other, is_newer && other->is_accepted);
            add_to_sum(&unfinished, other, !other->is_accepted);
        }
    }
    if (!sum_fits(l, newer_accepted, 1)) {
        return "newer items fill the folder (items_max_mib, or 1024 items)";
    }
    bool may_displace = r->is_accepted || unfinished.count == 1 || sum_fits(l, unfinished, 4);
    *is_for_now = !sum_fits(l, may_displace ? newer : all, 1);
    return *is_for_now ? "the folder is full until other transfers end (items_max_mib)" : NULL;
}

const char *item_list_refusal(const struct item_list *l, const struct item_record *r, uint64_t now_ms, bool *is_for_now)
{
    *is_for_now = !r->is_accepted && r->manifest.sent_ms > now_ms + CLOCK_AHEAD_MAX_MS;
    if (*is_for_now) {
        return "it is dated more than 10 minutes ahead: set the clocks of this node and of the sender";
    }
    if (item_list_is_expired(l, r, now_ms)) {
        return "it is older than items_max_age_s: send it again, or check the sender's clock";
    }
    if (r->manifest.size > l->bytes_max) {
        return "it is larger than items_max_mib: raise that limit";
    }
    return refusal_for_space(l, r, now_ms, is_for_now);
}

struct item_record *item_list_victim(const struct item_list *l, const struct item_record *r, uint64_t now_ms)
{
    struct item_sum all = {r->manifest.size, 1};
    struct item_record *victim = NULL;
    for (size_t i = 0; i < l->count; i++) {
        struct item_record *other = l->records[i];
        if (other != r && other->is_on_disk) {
            add_to_sum(&all, other, true);
            victim = victim != NULL && is_stalled_item(victim, now_ms) ? victim : other;
        }
    }
    return sum_fits(l, all, 1) ? NULL : victim;
}
