/* SPDX-License-Identifier: MIT
 *
 * See shares.h.
 */
#include "driver/totals/shares.h"

#include "core/base/bytes.h"
#include "core/base/search.h"

#include <stdckdint.h>
#include <stdlib.h>

static size_t bucket_of(struct hearsay_bytes name)
{
    return bytes_hash(name, 0) % SHARES_BUCKETS;
}

struct share *shares_find(struct shares *s, enum total_kind kind, struct hearsay_bytes name)
{
    struct share *share = s->buckets[bucket_of(name)];
    while (share != nullptr && (share->kind != kind || !bytes_equal(share->name, name))) {
        share = share->next;
    }
    return share;
}

struct share *shares_next(struct shares *s, const struct share *previous)
{
    struct share *share = previous == nullptr ? s->buckets[0] : previous->next;
    for (size_t at = previous == nullptr ? 1 : bucket_of(previous->name) + 1; share == nullptr && at < SHARES_BUCKETS; at++) {
        share = s->buckets[at];
    }
    return share;
}

struct share *shares_insert(struct shares *s, enum total_kind kind, struct hearsay_bytes name)
{
    struct share *share = malloc(sizeof *share + name.size);
    if (share == nullptr) {
        return nullptr;
    }

    struct share **bucket = &s->buckets[bucket_of(name)];
    *share = (struct share){.next = *bucket, .kind = kind};
    share->name = bytes_of(memcpy(share->name_bytes, name.data, name.size), name.size);
    *bucket = share;
    s->count++;
    return share;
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
    LIST_UNLINK(share, s->buckets[bucket_of(share->name)], share, next);
    s->count--;
    free(share);
}

void shares_deinit(struct shares *s)
{
    while (s->count > 0) {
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

static hearsay_err check_new(const struct shares *s, struct hearsay_bytes name)
{
    if (!shares_is_name(name)) {
        return HEARSAY_ERR_NAME;
    }
    if (s->refused > 0) {
        return s->refusal;
    }
    return s->count < HEARSAY_TOTALS_MAX ? HEARSAY_OK : HEARSAY_ERR_TOO_LARGE;
}

static hearsay_err apply_change(struct shares *s, const struct total_change *change)
{
    struct share *share = shares_find(s, change->kind, change->name);
    hearsay_err err = share == nullptr ? check_new(s, change->name) : share->refusal;
    if (err != HEARSAY_OK) {
        return err;
    }

    int64_t value = change->number;
    if (share != nullptr && change->kind == TOTAL_COUNTER && ckd_add(&value, share->value, change->number)) {
        return HEARSAY_ERR_RANGE;
    }
    if (share != nullptr && share->value == value && share->ttl_ms == change->ttl_ms) {
        return HEARSAY_OK;
    }

    if (!s->is_due) {
        s->is_due = true; /* first, because the woken thread reads it without the lock */
        if (!s->wake(s->host)) {
            return HEARSAY_ERR_NO_MEMORY;
        }
    }

    share = share != nullptr ? share : shares_insert(s, change->kind, change->name);
    if (share == nullptr) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    share->value = value;
    share->ttl_ms = change->ttl_ms;
    share->is_changed = true;
    return HEARSAY_OK;
}

hearsay_err shares_change(struct shares *s, const struct total_change *change)
{
    pthread_mutex_lock(&s->lock);
    hearsay_err err = s->closed != HEARSAY_OK ? s->closed : apply_change(s, change);
    pthread_mutex_unlock(&s->lock);
    return err;
}
