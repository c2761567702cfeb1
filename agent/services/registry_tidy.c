/* SPDX-License-Identifier: MIT
 *
 * Keeps the store's part under our name true: what a former life left there is taken back, what others deleted is written again. And the
 * entries of a node that was reaped are deleted, by each holder of the store after a pause of its rank, so that mostly one of them does it.
 */
#include "agent/services/own.h"

#define TIDY_MS 200       /* after a change of the store */
#define BURY_STEP_MS 2000 /* between one node's turn to tidy up behind another and the next one's */

/* An entry under our name, as the store has it now. */
static void hold_against(struct registry *r, const struct hearsay_entry *entry, size_t prefix)
{
    char id[HEARSAY_SERVICE_ID_MAX + 1];
    size_t size = entry->key.size - prefix;
    if (size == 0 || size >= sizeof id || memchr(entry->key.data + prefix, '/', size) != NULL) {
        return; /* of another node, whose name begins as ours does */
    }
    memcpy(id, entry->key.data + prefix, size);
    id[size] = '\0';
    struct own *own = registry_find(r, id);
    bool is_ours = own != NULL && !entry->is_tombstone && entry->value.size == own->value_size &&
                   memcmp(entry->value.data, own->value, own->value_size) == 0;
    if (own == NULL && !entry->is_tombstone) {
        registry_withdraw(r, id);
    } else if (own != NULL && !is_ours && own->ticket == 0) {
        own->is_dirty = r->has_dirty = true;
    }
}

static void tidy(struct registry *r)
{
    struct text prefix = {0};
    struct hearsay_entry entry;
    enum hearsay_change change = HEARSAY_CHANGE_NONE;
    text_printf(&prefix, "%s%s/", HEARSAY_SERVICE_PREFIX, r->agent->name);
    struct hearsay_bytes own = {(const uint8_t *)prefix.data, prefix.size};
    struct text key = {0}; /* withdrawing is an input: keys are not borrowed across it */
    while (r->has_listed && (change = hearsay_next_change(r->agent->node, own, &r->number, &entry)) == HEARSAY_CHANGE_FOUND) {
        hold_against(r, &entry, prefix.size);
    }
    if (!r->has_listed || change == HEARSAY_CHANGE_TOO_OLD) {
        struct hearsay_store_stats stats;
        hearsay_get_store_stats(r->agent->node, &stats);
        r->has_listed = true;
        r->number = stats.change;
        struct hearsay_bytes after = {NULL, 0};
        while (r->has_listed && hearsay_next_entry(r->agent->node, own, &after, &entry)) {
            text_clear(&key);
            text_put(&key, after.data, after.size);
            hold_against(r, &entry, prefix.size);
            after = (struct hearsay_bytes){(const uint8_t *)key.data, key.size};
        }
    }
    text_deinit(&key);
    text_deinit(&prefix);
}

/* Everything that this node left behind; unless it came back. */
static void bury(struct registry *r, const char *name)
{
    struct hearsay_member member;
    struct text prefix = {0};
    struct hearsay_entry entry;
    bool is_back = hearsay_find_member(r->agent->node, name, &member) && member.status != HEARSAY_FAILED && member.status != HEARSAY_LEFT;
    text_printf(&prefix, "%s%s/", HEARSAY_SERVICE_PREFIX, name);
    struct hearsay_bytes all = {(const uint8_t *)prefix.data, prefix.size}, after = {NULL, 0};
    struct text key = {0};
    while (!is_back && hearsay_next_entry(r->agent->node, all, &after, &entry)) {
        text_clear(&key);
        text_put(&key, entry.key.data, entry.key.size);
        after = (struct hearsay_bytes){(const uint8_t *)key.data, key.size};
        if (memchr(after.data + prefix.size, '/', after.size - prefix.size) == NULL && registry_delete(r, after) == HEARSAY_OK) {
            agent_flush(r->agent);
        }
    }
    text_deinit(&key);
    text_deinit(&prefix);
}

/* Writes services.json when changes have ceased; and as soon as it can after the disk was full, or a crash has cut off a line. */
static void catch_up(struct registry *r)
{
    char error[400];
    uint64_t now = uv_now(r->checks.loop), due = r->kept_at_ms + REGISTRY_SAVE_IDLE_MS;
    if (r->path == NULL || (!r->is_unsaved && r->journal_bytes == 0)) {
        return;
    }
    if (!r->is_unsaved && now < due) {
        r->want(r->context, due - now);
        return;
    }
    if (!registry_save(r, error, sizeof error)) {
        r->is_unsaved = true;
        r->want(r->context, REGISTRY_SAVE_RETRY_MS);
    }
}

void registry_run(struct registry *r)
{
    uint64_t now = uv_now(r->checks.loop);
    if (!registry_is_on(r)) {
        return;
    }
    if (r->buried.count > 0 && now >= r->bury_at_ms) {
        for (size_t i = 0; i < r->buried.count; i++) {
            bury(r, r->buried.at[i]);
        }
        lists_free_words(&r->buried);
    } else if (r->buried.count > 0) {
        r->want(r->context, r->bury_at_ms - now);
    }
    catch_up(r);
    tidy(r);
    if (r->agent->catalog != NULL) {
        (void)hearsay_services_update(r->agent->catalog); /* so that the first who looks need not wait for all of it */
    }
    bool has_dirty = r->has_dirty;
    r->has_dirty = false;
    for (struct own *own = has_dirty ? r->first : NULL; own != NULL; own = own->next) {
        if (own->is_dirty) {
            registry_publish(r, own);
        }
    }
}

/* Holders of the store whose names are before ours. */
static uint32_t rank(const struct registry *r)
{
    struct hearsay_member member;
    uint32_t before = 0;
    for (size_t position = 0; hearsay_next_member(r->agent->node, &position, &member);) {
        bool is_up = member.status == HEARSAY_ALIVE || member.status == HEARSAY_SUSPECT;
        before += is_up && (member.abilities & HEARSAY_CAN_STORE) != 0 && strcmp(member.name, r->agent->name) < 0;
    }
    return before;
}

void registry_event(struct registry *r, const struct hearsay_event *event)
{
    if (r->agent == NULL) { /* not open yet */
        return;
    }
    if (event->type == HEARSAY_ENTRY_CHANGED) {
        r->want(r->context, TIDY_MS);
    } else if (event->type == HEARSAY_MEMBER_REAP) {
        lists_add_word(&r->buried, event->member.name);
        uint64_t wait = (uint64_t)rank(r) * BURY_STEP_MS;
        r->bury_at_ms = uv_now(r->checks.loop) + wait;
        r->want(r->context, wait);
    } else if (event->type == HEARSAY_PUT_DONE) {
        for (struct own *own = r->first; own != NULL; own = own->next) {
            if (own->ticket == event->ticket) { /* mostly one of the newest, which come first */
                own->ticket = 0;
                own->is_dirty |= !event->is_ok;
                r->has_dirty |= own->is_dirty;
                if (own->is_dirty) {
                    r->want(r->context, REGISTRY_RETRY_MS);
                }
                break;
            }
        }
    }
}
