/* SPDX-License-Identifier: MIT
 *
 * See item_list.h. An item displaces only stalled transfers and items of lower rank. Unfinished items together displace at most a
 * quarter of the limit, unless there is only one: otherwise a member could empty the folder with manifests alone.
 */
#include "driver/items/item_list.h"

#include <stdlib.h>

#define DATE_AHEAD_MAX_MS (UINT64_C(100) * 365 * 86400000) /* so that a later date always exists */
#define STALLED_MS 60000

struct item_sum {
    uint64_t bytes, count;
};

static uint32_t hash_name(const char *name)
{
    return (uint32_t)bytes_hash(bytes_of_string(name), 0);
}

static bool is_named(const struct item_record *r, const char *name, uint32_t hash)
{
    return r->name_hash == hash && strcmp(r->manifest.name, name) == 0;
}

static bool is_same_name(const struct item_record *r, const struct item_record *other)
{
    return is_named(r, other->manifest.name, other->name_hash);
}

static void free_item_record(struct item_record *r)
{
    item_record_set_text(&r->problem, "");
    item_record_set_text(&r->failure, "");
    free(r);
}

void item_list_deinit(struct item_list *l)
{
    while (l->count > 0) {
        free_item_record(l->records[--l->count]);
    }
}

struct item_record *item_list_find_start(const struct item_list *l, const char *digits)
{
    for (size_t i = 0, size = strlen(digits); i < l->count; i++) {
        const char *id = l->records[i]->manifest.id;
        if ((size == 0 || id[0] == digits[0]) && strncmp(id, digits, size) == 0) {
            return l->records[i];
        }
    }
    return NULL;
}

struct item_record *item_list_find(const struct item_list *l, const char *id)
{
    return strlen(id) == HEARSAY_ITEM_ID_DIGITS ? item_list_find_start(l, id) : NULL;
}

struct item_record *item_list_enter(struct item_list *l, const struct manifest *m)
{
    struct item_record *r = item_list_find(l, m->id);
    if (r != NULL) {
        r->manifest = *m; /* no hash covers a notice */
        r->name_hash = hash_name(m->name);
        return r;
    }

    for (size_t i = l->count; l->count == ITEM_LIST_MAX && i-- > 0;) {
        if (!item_record_has_files(l->records[i]) && l->records[i]->memory == MEMORY_NONE) {
            free_item_record(l->records[i]);
            memmove(l->records + i, l->records + i + 1, (--l->count - i) * sizeof(struct item_record *));
        }
    }
    r = l->count == ITEM_LIST_MAX ? NULL : malloc(sizeof *r);
    if (r == NULL) {
        return NULL;
    }

    *r = (struct item_record){.manifest = *m, .stage = STAGE_DROPPED, .memory = MEMORY_NONE, .install = INSTALL_IDLE};
    r->name_hash = hash_name(m->name);
    item_record_set_text(&r->problem, "");
    item_record_set_text(&r->failure, "");

    size_t at = l->count++;
    for (; at > 0 && manifest_is_newer(m, &l->records[at - 1]->manifest); at--) {
        l->records[at] = l->records[at - 1];
    }
    return l->records[at] = r;
}

/* ---- order ---- */

static bool is_later_version(const struct item_record *newer, const struct item_record *older)
{
    return is_same_name(newer, older) && manifest_is_newer(&newer->manifest, &older->manifest);
}

static bool covers(const struct item_record *newer, const struct item_record *older)
{
    return newer->manifest.tags[0] == '\0' || strcmp(newer->manifest.tags, older->manifest.tags) == 0;
}

bool item_record_outdates(const struct item_record *newer, const struct item_record *older)
{
    return is_later_version(newer, older) && covers(newer, older);
}

static bool has_name(const struct item_record *r)
{
    return r->memory == MEMORY_PUBLISHED || (r->stage >= STAGE_ACCEPTED && !r->is_for_others);
}

unsigned item_record_effects(const struct item_record *newer, const struct item_record *older)
{
    if ((newer->stage < STAGE_ACCEPTED && newer->memory < MEMORY_KNOWN) || !is_later_version(newer, older)) {
        return 0;
    }
    bool frees_name = has_name(newer) || !has_name(older) || manifest_has(&newer->manifest, MANIFEST_WITHDRAWS);
    return (newer->is_for_others ? 0 : ITEM_PRECEDES) | (has_name(newer) ? ITEM_DEMOTES : 0) |
           (covers(newer, older) ? ITEM_OUTDATES | (frees_name ? ITEM_REPLACES : 0) : 0);
}

unsigned item_list_effects(const struct item_list *l, const struct item_record *r)
{
    unsigned effects = 0;
    for (size_t i = 0; i < l->count && l->records[i] != r; i++) {
        effects |= item_record_effects(l->records[i], r);
    }
    return effects;
}

const char *item_list_holder(const struct item_list *l, const struct item_record *r)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct item_record *other = l->records[i];
        if (other != r && other->memory == MEMORY_PUBLISHED && item_record_has_files(other) && is_same_name(other, r)) {
            return other->manifest.id;
        }
    }
    return "";
}

bool item_list_is_expired(const struct item_list *l, const struct item_record *r, uint64_t now_ms)
{
    const struct manifest *m = &r->manifest;
    return l->age_max_ms > 0 && m->sent_ms + l->age_max_ms <= now_ms && !manifest_has(m, MANIFEST_KEEPS) &&
           !manifest_has(m, MANIFEST_WITHDRAWS);
}

bool item_list_is_ahead(const struct item_list *l, const struct item_record *r, uint64_t now_ms)
{
    uint64_t latest_ms = now_ms + ITEM_AHEAD_MAX_MS;
    if (r->stage >= STAGE_ACCEPTED || r->memory >= MEMORY_KNOWN || r->manifest.sent_ms <= latest_ms) {
        return false;
    }
    for (size_t i = 0; i < l->count && !manifest_has(&r->manifest, MANIFEST_FOLLOWS); i++) {
        if (l->records[i]->memory == MEMORY_PUBLISHED && is_later_version(r, l->records[i])) {
            return true;
        }
    }
    return r->manifest.sent_ms > now_ms + DATE_AHEAD_MAX_MS;
}

uint64_t item_list_last_ms(const struct item_list *l, const char *name, uint64_t now_ms)
{
    uint32_t hash = hash_name(name);
    for (size_t i = 0; i < l->count; i++) {
        const struct item_record *r = l->records[i];
        uint64_t ahead_max_ms = r->stage == STAGE_REJECTED ? ITEM_AHEAD_MAX_MS : DATE_AHEAD_MAX_MS;
        if (is_named(r, name, hash) && (r->memory == MEMORY_PUBLISHED || r->manifest.sent_ms <= now_ms + ahead_max_ms)) {
            return r->manifest.sent_ms;
        }
    }
    return 0;
}

/* ---- forgetting: it is safe only if all earlier versions have expired too ---- */

static bool is_or_replaces_kept(const struct item_record *r)
{
    return r->replaces_kept || manifest_has(&r->manifest, MANIFEST_KEEPS);
}

bool item_list_was_kept(const struct item_list *l, const char *name)
{
    uint32_t hash = hash_name(name);
    for (size_t i = 0; i < l->count; i++) {
        if (is_named(l->records[i], name, hash) && is_or_replaces_kept(l->records[i])) {
            return true;
        }
    }
    return false;
}

bool item_list_mark_replacements(struct item_list *l, const char *name)
{
    bool follows_kept = false, has_added = false;
    uint32_t hash = hash_name(name);
    for (size_t i = l->count; i-- > 0;) {
        struct item_record *r = l->records[i];
        if (!is_named(r, name, hash)) {
            continue;
        }

        if (!r->replaces_kept) {
            r->replaces_kept = follows_kept || manifest_has(&r->manifest, MANIFEST_REPLACES_KEPT);
            has_added |= item_record_adds_mark(r);
        }
        follows_kept = is_or_replaces_kept(r);
    }
    return has_added;
}

static bool is_only_remembered(const struct item_record *r)
{
    return !item_record_has_files(r) && r->memory != MEMORY_NONE;
}

static bool holds_kept_version_off(const struct item_record *r)
{
    return is_only_remembered(r) && r->memory >= MEMORY_KNOWN && r->replaces_kept;
}

void item_list_trim(const struct item_list *l, void (*forget)(void *context, struct item_record *r), void *context)
{
    size_t reserved = 0;
    for (size_t i = 0; i < l->count && reserved < ITEM_LIST_RESERVED_MAX; i++) {
        reserved += holds_kept_version_off(l->records[i]);
    }

    size_t taken = reserved;
    for (size_t i = 0; i < l->count; i++) {
        struct item_record *r = l->records[i];
        if (reserved > 0 && holds_kept_version_off(r)) {
            reserved--;
        } else if (is_only_remembered(r)) {
            taken++;
            if (taken > ITEM_LIST_REMEMBERED_MAX) {
                forget(context, r);
            }
        }
    }
}

/* ---- space ---- */

static bool is_stalled_item(const struct item_record *r, uint64_t now_ms)
{
    return r->stage < STAGE_CHECKING && r->active_ms + STALLED_MS < now_ms;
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

static uint64_t rank_ms(const struct item_record *r)
{
    return r->manifest.sent_ms < r->seen_ms ? r->manifest.sent_ms : r->seen_ms;
}

static bool outranks(const struct item_record *r, const struct item_record *other)
{
    bool keeps = manifest_has(&r->manifest, MANIFEST_KEEPS);
    if (is_same_name(r, other)) {
        return is_later_version(r, other) && (!r->is_for_others || (other->is_for_others && covers(r, other)));
    }
    if (r->is_for_others && r->stage < STAGE_ACCEPTED) {
        return false; /* this node would lose an item for one that it does not need */
    }
    if (keeps != manifest_has(&other->manifest, MANIFEST_KEEPS)) {
        return keeps;
    }
    return rank_ms(r) != rank_ms(other) ? rank_ms(r) > rank_ms(other) : manifest_is_newer(&r->manifest, &other->manifest);
}

/* The order in which other items make room for r. */
enum victim_class { VICTIM_STALLED, VICTIM_REPLACED, VICTIM_OLDER, VICTIM_KEPT, VICTIM_INSTALLING, VICTIM_NONE };

static enum victim_class class_of_victim(const struct item_record *r, const struct item_record *other, uint64_t now_ms)
{
    if (is_stalled_item(other, now_ms)) {
        return VICTIM_STALLED;
    }
    if (!outranks(r, other)) {
        return VICTIM_NONE;
    }
    if (item_record_outdates(r, other)) {
        return VICTIM_REPLACED;
    }
    if (other->install >= INSTALL_DUE && other->install <= INSTALL_RUNNING) {
        return VICTIM_INSTALLING;
    }
    return manifest_has(&other->manifest, MANIFEST_KEEPS) ? VICTIM_KEPT : VICTIM_OLDER;
}

/* All items with files, and r. */
static struct item_sum sum_with(const struct item_list *l, const struct item_record *r)
{
    struct item_sum sum = {r->manifest.size, 1};
    for (size_t i = 0; i < l->count; i++) {
        add_to_sum(&sum, l->records[i], l->records[i] != r && item_record_has_files(l->records[i]));
    }
    return sum;
}

const char *item_list_refusal(const struct item_list *l, const struct item_record *r, uint64_t now_ms, bool *is_for_now)
{
    struct item_sum all = {r->manifest.size, 1}, staying = all, lasting = all, unfinished = all;
    *is_for_now = false;
    if (r->manifest.size > l->bytes_max) {
        return "it is larger than items_max_mib: raise that limit";
    }
    if (sum_fits(l, sum_with(l, r), 1)) {
        return NULL;
    }

    for (size_t i = 0; i < l->count; i++) {
        const struct item_record *other = l->records[i];
        if (other != r && item_record_has_files(other) && !is_stalled_item(other, now_ms)) {
            enum victim_class kind = class_of_victim(r, other, now_ms);
            add_to_sum(&all, other, true);
            add_to_sum(&staying, other, kind >= VICTIM_INSTALLING);
            add_to_sum(&lasting, other, kind == VICTIM_NONE && other->stage >= STAGE_ACCEPTED);
            add_to_sum(&unfinished, other, other->stage < STAGE_ACCEPTED);
        }
    }

    if (!sum_fits(l, lasting, 1)) {
        return "items that are newer, kept or in use fill the folder (items_max_mib, or 1024 items): raise the limit or withdraw some";
    }
    bool may_displace = r->stage >= STAGE_ACCEPTED || unfinished.count == 1 || sum_fits(l, unfinished, 4);
    *is_for_now = !sum_fits(l, may_displace ? staying : all, 1);
    return *is_for_now ? "the folder is full until other transfers or installs end (items_max_mib)" : NULL;
}

/* Of the items that would have to go in turn, the last goes first: it may make the others unnecessary. */
struct item_record *item_list_victim(const struct item_list *l, const struct item_record *r, uint64_t now_ms)
{
    struct item_sum rest = sum_with(l, r);
    for (enum victim_class kind = VICTIM_STALLED; kind < VICTIM_INSTALLING && !sum_fits(l, rest, 1); kind++) {
        for (size_t i = l->count; i-- > 0;) {
            struct item_record *other = l->records[i];
            if (other != r && item_record_has_files(other) && class_of_victim(r, other, now_ms) == kind) {
                rest = (struct item_sum){rest.bytes - other->manifest.size, rest.count - 1};
                if (sum_fits(l, rest, 1)) {
                    return other;
                }
            }
        }
    }
    return NULL;
}
