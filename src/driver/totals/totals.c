/* SPDX-License-Identifier: MIT
 *
 * See totals.h: keeps the shares in memory and their entries in the store equal.
 */
#include "driver/totals/totals.h"

#include "core/base/bytes.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>

constexpr uint32_t TOTALS_INTERVAL_MAX_MS = 1000;
constexpr uint32_t TOTALS_HURRY_MIN_MS = 50;
constexpr uint64_t TOTALS_SPREAD_US = 1000000; /* a younger write may not have reached anybody yet */
constexpr uint64_t TOTALS_MEET_US = 600000000; /* so long after its start, a node knows the members that still run */
constexpr unsigned TOTALS_HLC_COUNT_BITS = 16; /* the bits above them are milliseconds */

void totals_init(struct totals *t, struct totals_host host, const struct hearsay_options *options, uint64_t life)
{
    bool has_store = options->store != 0;
    *t = (struct totals){.host = host, .has_store = has_store, .interval_ms = options->store_interval_ms, .must_sweep = has_store};
    snprintf(t->owners[TOTAL_COUNTER], sizeof t->owners[0], "%016" PRIx64, life);
    snprintf(t->owners[TOTAL_GAUGE], sizeof t->owners[0], "%s", options->name);

    pthread_mutex_init(&t->shares.lock, nullptr);
    t->shares.wake = host.wake;
    t->shares.host = host.context;
    t->shares.closed = has_store ? HEARSAY_OK : HEARSAY_ERR_STORE_OFF;
    t->shares.is_due = has_store;
}

void totals_deinit(struct totals *t)
{
    shares_deinit(&t->shares);
    tallies_clear(t);
}

static void lock_shares(struct totals *t)
{
    pthread_mutex_lock(&t->shares.lock);
}

static void unlock_shares(struct totals *t)
{
    pthread_mutex_unlock(&t->shares.lock);
}

static struct share *find_share(struct totals *t, enum total_kind kind, struct hearsay_bytes name)
{
    lock_shares(t);
    struct share *share = shares_find(&t->shares, kind, name);
    unlock_shares(t);
    return share;
}

static struct share *next_share(struct totals *t, const struct share *previous)
{
    lock_shares(t);
    struct share *share = shares_next(&t->shares, previous);
    unlock_shares(t);
    return share;
}

static struct share *next_pending(struct totals *t, const struct share *previous)
{
    lock_shares(t);
    struct share *share = previous == nullptr ? t->shares.pending : previous->next;
    unlock_shares(t);
    return share;
}

static void remove_share(struct totals *t, struct share *share)
{
    t->writing -= share->ticket != 0;
    lock_shares(t);
    shares_remove(&t->shares, share);
    unlock_shares(t);
}

static bool get_entry(const struct totals *t, enum total_kind kind, struct hearsay_bytes name, struct hearsay_entry *entry)
{
    char room[HEARSAY_KEY_MAX];
    return hearsay_get(t->host.node, totals_key(room, kind, name, t->owners[kind]), entry);
}

/* ---- writing ---- */

/* The share stays in memory, and is written again after the interval. */
static void note_refusal(struct totals *t, struct share *share, hearsay_err err)
{
    lock_shares(t);
    shares_mark_changed(&t->shares, share);
    shares_set_refusal(&t->shares, share, err);
    unlock_shares(t);
}

/* Under the lock. Returns the time to live for the next write. Only the program renews a gauge, so a repeated write gets what is left. */
static uint64_t take_ttl(struct totals *t, uint64_t now, struct share *share)
{
    if (share->is_renewed) {
        share->is_renewed = false;
        share->renewed_at = now;
    }
    if (share->kind == TOTAL_COUNTER || share->ttl_ms == 0) {
        return share->ttl_ms;
    }

    uint64_t age_ms = (now - share->renewed_at) / 1000;
    if (age_ms >= share->ttl_ms) {
        shares_mark_deleted(&t->shares, share);
        return 0;
    }
    return share->ttl_ms - age_ms;
}

static uint64_t interval_us(const struct totals *t, uint64_t now)
{
    uint64_t ms = min_u64(t->interval_ms, TOTALS_INTERVAL_MAX_MS);
    if (now < t->hurry_until && t->hurry_ms < ms) {
        ms = t->hurry_ms;
    }
    return ms * 1000;
}

/* A gauge that is set again in time must not expire at the other members while it waits for its next write. */
static void hurry_for_gauge(struct totals *t, uint64_t now, uint64_t ttl_ms)
{
    uint64_t ms = max_u64(ttl_ms / 4, TOTALS_HURRY_MIN_MS);
    if (ttl_ms == 0 || ms >= TOTALS_INTERVAL_MAX_MS) {
        return;
    }

    if (now >= t->hurry_until || ms < t->hurry_ms) {
        t->hurry_ms = ms;
    }
    t->hurry_until = max_u64(t->hurry_until, now + ttl_ms * 1000);
    t->write_at = min_u64(t->write_at, now + ms * 1000);
}

/* Writes or deletes the share's entry. A deleted share that has no entry is removed instead. */
static hearsay_err write_share(struct totals *t, uint64_t now, struct share *share, uint32_t copies)
{
    bool has_entry = share->ticket != 0 || get_entry(t, share->kind, share->name, &(struct hearsay_entry){});

    lock_shares(t);
    struct totals_write write = {.ttl_ms = take_ttl(t, now, share), .copies = copies};
    int64_t value = share->value;
    bool is_deleted = share->is_deleted;
    if (is_deleted && !has_entry) {
        shares_remove(&t->shares, share);
        unlock_shares(t);
        return HEARSAY_OK;
    }
    share->is_changed = false;
    shares_set_pending(&t->shares, share, true);
    unlock_shares(t);

    char room[HEARSAY_KEY_MAX], text[24];
    write.key = totals_key(room, share->kind, share->name, t->owners[share->kind]);
    if (!is_deleted) {
        snprintf(text, sizeof text, "%" PRId64, value);
        write.value = bytes_of_string(text);
    }

    uint32_t ticket = 0;
    hearsay_err err = t->host.write(t->host.context, &write, &ticket);
    if (err != HEARSAY_OK) {
        note_refusal(t, share, err);
        return err;
    }

    if (share->kind == TOTAL_GAUGE) {
        hurry_for_gauge(t, now, write.ttl_ms);
    }

    t->writing += share->ticket == 0;
    share->ticket = ticket;
    share->writing = value;
    share->written_at = now;
    return HEARSAY_OK;
}

static bool is_changed(struct totals *t, const struct share *share)
{
    lock_shares(t);
    bool is_so = share->is_changed;
    unlock_shares(t);
    return is_so;
}

/* A share waits for the end of its previous write, so a slow disk gets no backlog. Returns whether it has tried to write. */
static bool write_changed(struct totals *t, uint64_t now)
{
    bool has_tried = false;
    for (struct share *next, *share = next_pending(t, nullptr); share != nullptr; share = next) {
        next = next_pending(t, share);
        if (share->ticket == 0 && is_changed(t, share)) {
            (void)write_share(t, now, share, 1);
            has_tried = true;
        }
    }
    return has_tried;
}

/* If a member that we have forgotten still runs, it will write its gauge again. */
static bool is_abandoned(struct totals *t, struct hearsay_bytes key)
{
    struct hearsay_bytes name, owner;
    if (!totals_split_key(key, TOTAL_GAUGE, &name, &owner)) {
        return false;
    }
    if (bytes_equal(owner, bytes_of_string(t->owners[TOTAL_GAUGE]))) {
        return find_share(t, TOTAL_GAUGE, name) == nullptr;
    }
    return t->sweeps_unknown && totals_status_of(t->host.node, owner) == HEARSAY_NONE;
}

/* Deletes the gauges that nobody holds. A joining node must wait, because a former process may still run under its name. */
static bool sweep_gauges(struct totals *t, uint32_t copies)
{
    if (!t->must_sweep || hearsay_check_action(t->host.node, HEARSAY_ACTION_DENY) != HEARSAY_OK) {
        return false;
    }

    char room[HEARSAY_KEY_MAX];
    struct hearsay_bytes prefix = bytes_of_string(totals_prefix(TOTAL_GAUGE)), after = {};
    uint32_t writes = 0, ticket = 0;
    for (struct hearsay_entry entry; hearsay_next_entry(t->host.node, prefix, &after, &entry);) {
        after = bytes_of(memcpy(room, entry.key.data, entry.key.size), entry.key.size); /* a delete may move the entry */
        if (!is_abandoned(t, after)) {
            continue;
        }
        if (t->host.write(t->host.context, &(struct totals_write){.key = after, .copies = copies}, &ticket) != HEARSAY_OK) {
            t->shares.is_due = true;
            return true;
        }
        t->sweep_ticket = ticket - writes;
        t->sweeping = t->sweep_writes = ++writes;
    }

    t->must_sweep = t->sweeps_unknown = false;
    return writes > 0;
}

uint64_t totals_deadline(const struct totals *t)
{
    if (t->shares.closed != HEARSAY_OK) {
        return UINT64_MAX;
    }
    return t->shares.is_due ? t->write_at : t->all_met_at;
}

/* A member that crashed before this node began may never be reaped here, such as this node itself under a former name. */
static void plan_late_sweep(struct totals *t, uint64_t now)
{
    if (t->all_met_at == 0) {
        t->all_met_at = now + TOTALS_MEET_US;
    } else if (now >= t->all_met_at) {
        t->all_met_at = UINT64_MAX;
        t->sweeps_unknown = t->must_sweep = true;
    }
}

void totals_tick(struct totals *t, uint64_t now)
{
    if (now < totals_deadline(t)) {
        return;
    }

    lock_shares(t); /* a change that has seen is_due ends before this */
    t->shares.is_due = false;
    unlock_shares(t);

    plan_late_sweep(t, now);
    bool has_swept = sweep_gauges(t, 1);
    if (write_changed(t, now) || has_swept) {
        t->write_at = now + interval_us(t, now);
    }
}

hearsay_err totals_change(struct totals *t, uint64_t now, const struct total_change *change)
{
    if (!t->has_store) {
        return HEARSAY_ERR_STORE_OFF;
    }

    bool is_new = !change->is_delete && find_share(t, change->kind, change->name) == nullptr;
    hearsay_err err = shares_change(&t->shares, change);
    if (err != HEARSAY_OK || !is_new) {
        return err;
    }

    struct share *share = find_share(t, change->kind, change->name);
    err = write_share(t, now, share, 1);
    if (err != HEARSAY_OK) {
        remove_share(t, share);
    }
    return err;
}

static bool refuse_changes(struct totals *t)
{
    lock_shares(t);
    bool was_open = t->shares.closed == HEARSAY_OK;
    t->shares.closed = was_open ? HEARSAY_ERR_LEFT : t->shares.closed;
    unlock_shares(t);
    return was_open;
}

bool totals_close(struct totals *t, uint64_t now, uint32_t copies)
{
    if (!refuse_changes(t)) {
        return false;
    }

    for (struct share *next, *share = next_share(t, nullptr); share != nullptr; share = next) {
        next = next_share(t, share);
        if (share->kind == TOTAL_GAUGE) {
            remove_share(t, share);
            t->must_sweep = true;
        } else if (share->is_changed || (copies > 1 && now < share->written_at + TOTALS_SPREAD_US)) {
            (void)write_share(t, now, share, copies);
        }
    }
    return sweep_gauges(t, copies) || t->writing > 0;
}

bool totals_has_unwritten(struct totals *t)
{
    struct share *share = next_pending(t, nullptr);
    while (share != nullptr && (share->kind != TOTAL_COUNTER || !share->is_changed)) {
        share = next_pending(t, share);
    }
    return share != nullptr;
}

/* ---- following the store ---- */

/* A counter's entry has gone or been replaced. The share goes on from there, with the counts that were not written yet. */
static void follow_counter(struct totals *t, struct share *share, const struct hearsay_entry *entry, int64_t stored)
{
    if (entry == nullptr && !share->is_changed) {
        shares_remove(&t->shares, share);
        return;
    }

    int64_t value;
    if (!ckd_sub(&value, share->value, share->stored) && !ckd_add(&value, value, stored)) {
        share->value = value;
        share->stored = stored;
        share->version = entry != nullptr ? entry->version.hlc : 0;
    }
}

/* A restore has brought back a counter's entry. A gauge without a share is one that a former process has left. */
static void follow_stray(struct totals *t, enum total_kind kind, struct hearsay_bytes name, const struct hearsay_entry *entry,
                         int64_t stored)
{
    if (kind == TOTAL_GAUGE) {
        t->must_sweep = t->shares.is_due = true;
        return;
    }

    uint64_t ttl_ms = entry->expires_hlc == 0 ? 0 : (entry->expires_hlc - entry->version.hlc) >> TOTALS_HLC_COUNT_BITS;
    struct share *share = shares_insert(&t->shares, kind, name, ttl_ms);
    if (share != nullptr) {
        follow_counter(t, share, entry, stored);
    }
}

/* Under the lock. entry is nullptr if there is none. */
static void follow_share(struct totals *t, enum total_kind kind, struct hearsay_bytes name, const struct hearsay_entry *entry,
                         int64_t stored)
{
    struct share *share = shares_find(&t->shares, kind, name);
    if (share != nullptr && (share->ticket != 0 || (entry != nullptr && entry->version.hlc == share->version))) {
        return;
    }

    if (share != nullptr && share->is_deleted) { /* the entry that it had to delete is gone */
        shares_remove(&t->shares, share);
        share = nullptr;
    }

    if (share != nullptr && kind == TOTAL_COUNTER) {
        follow_counter(t, share, entry, stored);
    } else if (share != nullptr) { /* a gauge is what its member says */
        shares_mark_changed(&t->shares, share);
    } else if (entry != nullptr) {
        follow_stray(t, kind, name, entry, stored);
    }
}

static void follow_entry(struct totals *t, enum total_kind kind, struct hearsay_bytes name)
{
    struct hearsay_entry entry;
    int64_t stored = 0;
    bool has_entry = get_entry(t, kind, name, &entry);
    if (has_entry && !totals_parse(entry.value, &stored)) {
        return; /* reads report the damage, and the share's next write repairs it */
    }

    char copy[HEARSAY_TOTAL_NAME_MAX]; /* the name may be that of a share that is removed */
    name = bytes_of(memcpy(copy, name.data, name.size), name.size);

    lock_shares(t);
    follow_share(t, kind, name, has_entry ? &entry : nullptr, stored);
    unlock_shares(t);
}

static void follow_all(struct totals *t)
{
    for (struct share *next, *share = next_share(t, nullptr); share != nullptr; share = next) {
        next = next_share(t, share);
        follow_entry(t, share->kind, share->name);
    }
    t->must_sweep = t->shares.is_due = true;
}

/* Returns false unless the key is that of one of our shares of this kind. */
static bool split_own_key(const struct totals *t, struct hearsay_bytes key, enum total_kind kind, struct hearsay_bytes *name)
{
    struct hearsay_bytes owner;
    return totals_split_key(key, kind, name, &owner) && bytes_equal(owner, bytes_of_string(t->owners[kind]));
}

/* A write that is under way may bring the old counts back, so the share stays until its entry is gone. */
static void drop_counts(struct totals *t, struct hearsay_bytes name)
{
    lock_shares(t);
    struct share *share = shares_find(&t->shares, TOTAL_COUNTER, name);
    if (share != nullptr) {
        share->stored = share->writing = 0;
        shares_mark_deleted(&t->shares, share);
    }
    unlock_shares(t);
}

/* The tombstone would come too late: until the disk has it, we could write the old counts over it, and new counts would go with them. */
void totals_on_delete(struct totals *t, struct hearsay_bytes key)
{
    struct hearsay_bytes name;
    if (split_own_key(t, key, TOTAL_COUNTER, &name)) {
        drop_counts(t, name);
    }
}

/* A time to live counts from the last change. So a share that waits for its next write loses nothing when its entry expires. */
static void follow_expiry(struct totals *t, enum total_kind kind, struct hearsay_bytes name, uint64_t version)
{
    lock_shares(t);
    struct share *share = shares_find(&t->shares, kind, name);
    if (share != nullptr && kind == TOTAL_COUNTER) {
        share->stored = 0;
    } else if (share != nullptr && share->ticket == 0 && share->version == version && !share->is_renewed) {
        shares_mark_deleted(&t->shares, share);
    }
    unlock_shares(t);
}

static bool is_written_here(const struct totals *t, const struct hearsay_entry *entry)
{
    return entry->version.origin == hearsay_store_origin(t->host.node, t->owners[TOTAL_GAUGE]);
}

static void follow_key(struct totals *t, enum total_kind kind, const struct hearsay_entry *entry)
{
    struct hearsay_bytes name;
    if (!split_own_key(t, entry->key, kind, &name)) {
        return;
    }

    if (entry->is_tombstone && entry->expires_hlc != 0) {
        follow_expiry(t, kind, name, entry->version.hlc);
    } else if (entry->is_tombstone && kind == TOTAL_COUNTER && !is_written_here(t, entry)) {
        drop_counts(t, name);
    }
    follow_entry(t, kind, name);
}

static void follow_changes(struct totals *t)
{
    struct hearsay_entry entry;
    for (enum hearsay_change change; (change = hearsay_next_change(t->host.node, bytes_of_string("_"), &t->change, &entry));) {
        if (change == HEARSAY_CHANGE_TOO_OLD) {
            follow_all(t);
        } else {
            follow_key(t, TOTAL_COUNTER, &entry);
            follow_key(t, TOTAL_GAUGE, &entry);
        }
    }
}

static void end_write(struct totals *t, struct share *share, const struct hearsay_event *done)
{
    t->writing--;
    share->ticket = 0;
    if (done->copies == 0) {
        note_refusal(t, share, HEARSAY_ERR_STORE_FULL);
        return;
    }

    share->stored = share->writing;
    share->version = done->hlc;
    lock_shares(t);
    shares_set_refusal(&t->shares, share, HEARSAY_OK);
    shares_set_pending(&t->shares, share, share->is_changed);
    if (share->is_changed) {
        t->shares.is_due = true;
    }
    unlock_shares(t);
    follow_entry(t, share->kind, share->name);
}

static bool take_write_done(struct totals *t, const struct hearsay_event *done)
{
    if (t->sweeping > 0 && done->ticket - t->sweep_ticket < t->sweep_writes) {
        t->sweeping--;
        if (!done->is_ok) {
            t->must_sweep = t->shares.is_due = true;
        }
        return true;
    }
    if (t->writing == 0) {
        return false;
    }

    lock_shares(t);
    struct share *share = t->shares.pending;
    while (share != nullptr && share->ticket != done->ticket) {
        share = share->next;
    }
    unlock_shares(t);

    if (share != nullptr) {
        end_write(t, share, done);
    }
    return share != nullptr;
}

bool totals_on_event(struct totals *t, const struct hearsay_event *event)
{
    if (!t->has_store) {
        return false;
    }

    t->member_events += event->member.name != nullptr;
    switch (event->type) {
    case HEARSAY_PUT_DONE:
        return take_write_done(t, event);
    case HEARSAY_ENTRY_CHANGED:
        follow_changes(t);
        tallies_follow(t);
        break;
    case HEARSAY_MEMBER_REAP:
        t->sweeps_unknown = t->must_sweep = t->shares.is_due = true;
        break;
    case HEARSAY_STATE_CHANGED:
        if (event->number >= HEARSAY_STATE_LEAVING) {
            (void)refuse_changes(t);
        } else if (t->must_sweep) {
            t->shares.is_due = true;
        }
        break;
    default:
        break;
    }
    return false;
}
