/* SPDX-License-Identifier: MIT
 *
 * See shares.h.
 */
#include "driver/totals/shares.h"

#include "core/base/bytes.h"
#include "core/base/search.h"
#include "driver/totals/trees.h"

#include <stdckdint.h>
#include <stdlib.h>

static int by_name(const void *a, const void *b)
{
    const struct share *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : bytes_compare(x->name, y->name);
}

struct share *shares_find(struct shares *s, enum total_kind kind, struct hearsay_bytes name)
{
    return tree_find(s->tree, &(struct share){.kind = kind, .name = name}, by_name);
}

struct share *shares_next(struct shares *s, const struct share *previous)
{
    return tree_next(s->tree, previous, by_name);
}

/* A window that has ended only waits to expire. It causes no writes, and the store bounds the number of such shares. */
static void count_place(struct shares *s, struct share *share)
{
    bool is_expiring = share->kind == TOTAL_COUNTER && share->ttl_ms != 0 && !share->is_pending;
    s->places -= share->has_place;
    share->has_place = !is_expiring && !share->is_deleted;
    s->places += share->has_place;
}

struct share *shares_insert(struct shares *s, enum total_kind kind, struct hearsay_bytes name, uint64_t ttl_ms)
{
    struct share *share = malloc(sizeof *share + name.size);
    if (share == nullptr) {
        return nullptr;
    }

    *share = (struct share){.kind = kind, .ttl_ms = ttl_ms};
    share->name = bytes_of(memcpy(share->name_bytes, name.data, name.size), name.size);
    if (tsearch(share, &s->tree, by_name) == nullptr) {
        free(share);
        return nullptr;
    }

    count_place(s, share);
    return share;
}

void shares_set_pending(struct shares *s, struct share *share, bool is_pending)
{
    if (is_pending && !share->is_pending) {
        LIST_PUSH(s->pending, share);
    } else if (!is_pending && share->is_pending) {
        LIST_TAKE(s->pending, share);
    }

    share->is_pending = is_pending;
    count_place(s, share);
}

void shares_mark_changed(struct shares *s, struct share *share)
{
    share->is_changed = true;
    shares_set_pending(s, share, true);
    if (!s->is_due) { /* an atomic store costs far more than a load */
        s->is_due = true;
    }
}

void shares_mark_deleted(struct shares *s, struct share *share)
{
    share->value = 0;
    share->ttl_ms = 0;
    share->is_deleted = true;
    shares_mark_changed(s, share);
}

void shares_set_refusal(struct shares *s, struct share *share, hearsay_err refusal)
{
    s->refused -= share->refusal != HEARSAY_OK;
    share->refusal = refusal;
    if (refusal != HEARSAY_OK) {
        s->refused++;
        s->refusal = refusal;
    }
}

void shares_remove(struct shares *s, struct share *share)
{
    shares_set_refusal(s, share, HEARSAY_OK);
    shares_set_pending(s, share, false);
    s->places -= share->has_place;
    tdelete(share, &s->tree, by_name);
    free(share);
}

void shares_deinit(struct shares *s)
{
    while (s->tree != nullptr) {
        shares_remove(s, shares_next(s, nullptr));
    }
    pthread_mutex_destroy(&s->lock);
}

/* ---- changes ---- */

bool shares_is_name(struct hearsay_bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        if (name.data[i] == '/' || name.data[i] < ' ' || name.data[i] == 0x7f) {
            return false;
        }
    }
    return name.size > 0 && name.size <= HEARSAY_TOTAL_NAME_MAX;
}

/* share is nullptr for a new name. */
static hearsay_err check_change(const struct shares *s, const struct share *share)
{
    if (share == nullptr && s->refused > 0) {
        return s->refusal;
    }
    if (share != nullptr && (share->refusal != HEARSAY_OK || !share->is_deleted)) {
        return share->refusal;
    }
    return s->places < HEARSAY_TOTALS_MAX ? HEARSAY_OK : HEARSAY_ERR_TOO_LARGE;
}

/* Returns false if memory is out. */
static bool wake_node(struct shares *s)
{
    if (s->is_due) {
        return true;
    }
    s->is_due = true; /* first, because the woken thread reads it without the lock */
    return s->wake(s->host);
}

static hearsay_err delete_share(struct shares *s, struct share *share)
{
    if (share == nullptr || share->is_deleted) {
        return HEARSAY_OK;
    }
    if (!wake_node(s)) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    shares_mark_deleted(s, share);
    return HEARSAY_OK;
}

/* A share with a time to live must be written even if its value stays the same. */
static bool is_news(const struct share *share, int64_t value, uint64_t ttl_ms)
{
    if (share == nullptr || share->is_deleted || ttl_ms != 0) {
        return true;
    }
    return share->value != value || share->ttl_ms != ttl_ms;
}

static hearsay_err apply_change(struct shares *s, const struct total_change *change)
{
    struct share *share = shares_find(s, change->kind, change->name);
    if (share == nullptr && !shares_is_name(change->name)) {
        return HEARSAY_ERR_NAME;
    }
    if (change->is_delete) {
        return delete_share(s, share);
    }

    hearsay_err err = check_change(s, share);
    if (err != HEARSAY_OK) {
        return err;
    }

    int64_t value = change->number;
    uint64_t ttl_ms = change->ttl_ms;
    if (share != nullptr && change->kind == TOTAL_COUNTER) {
        if (ckd_add(&value, share->value, change->number)) {
            return HEARSAY_ERR_RANGE;
        }
        ttl_ms = ttl_ms != 0 ? ttl_ms : share->ttl_ms;
    }
    if (!is_news(share, value, ttl_ms)) {
        return HEARSAY_OK;
    }

    if (!wake_node(s)) {
        return HEARSAY_ERR_NO_MEMORY;
    }
    share = share != nullptr ? share : shares_insert(s, change->kind, change->name, ttl_ms);
    if (share == nullptr) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    share->value = value;
    share->ttl_ms = ttl_ms;
    share->is_renewed = true;
    share->is_deleted = false;
    shares_mark_changed(s, share);
    return HEARSAY_OK;
}

hearsay_err shares_change(struct shares *s, const struct total_change *change)
{
    pthread_mutex_lock(&s->lock);
    hearsay_err err = s->closed != HEARSAY_OK ? s->closed : apply_change(s, change);
    pthread_mutex_unlock(&s->lock);
    return err;
}
