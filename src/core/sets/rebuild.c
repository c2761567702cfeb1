/* SPDX-License-Identifier: MIT
 *
 * Chooses which buckets the program lists next, and corrects their sums from the listings. Without it, a change that the program never
 * reported would leave the sums wrong for ever.
 */
#include "core/sets/rebuild.h"

/* Buckets are marked for a new listing in blocks of this many. Smaller blocks would need more memory, and larger ones would make the
 * program list more rows for one wrong bucket. */
#define BLOCK_BUCKETS 16

bool rebuild_init(struct set_rebuild *r, struct turn *turn, struct hearsay_sums *sums, struct set_holders *holders, bool is_built)
{
    r->sums = sums;
    r->holders = holders;
    r->is_built = is_built;
    r->waiting[REBUILD_NOT] = r->blocks = (sums->count + BLOCK_BUCKETS - 1) / BLOCK_BUCKETS;
    /* Start at random, so that the background scan reaches every block even if the program restarts often. */
    r->patrolled = (size_t)rng_below(turn->rng, r->blocks);

    r->needs = memory_zeros(&sums->memory, r->blocks);
    if (r->needs != NULL && !is_built) {
        rebuild_mark(r, sums->range, REBUILD_FIRST);
    }
    return r->needs != NULL;
}

void rebuild_deinit(struct set_rebuild *r)
{
    memory_free(&r->sums->memory, r->needs);
}

static void change_need(struct set_rebuild *r, size_t block, enum rebuild_need need)
{
    r->waiting[r->needs[block]]--;
    r->waiting[need]++;
    r->needs[block] = (uint8_t)need;
}

static void raise_need(struct set_rebuild *r, size_t block, enum rebuild_need need)
{
    if (r->needs[block] < need) {
        change_need(r, block, need);
    }
}

void rebuild_mark(struct set_rebuild *r, struct hearsay_range range, enum rebuild_need need)
{
    range = range_common(range, r->sums->range);
    if (range_is_empty(range)) {
        return;
    }

    size_t last = sums_bucket_of(r->sums, range.last) / BLOCK_BUCKETS;
    for (size_t block = sums_bucket_of(r->sums, range.first) / BLOCK_BUCKETS; block <= last; block++) {
        raise_need(r, block, need);
    }
}

void rebuild_patrol(struct set_rebuild *r, uint64_t elapsed_ms, uint64_t period_ms)
{
    for (size_t block = 0; r->waiting[REBUILD_NEXT_ROUND] > 0; block++) {
        if (r->needs[block] == REBUILD_NEXT_ROUND) {
            change_need(r, block, REBUILD_AGAIN);
        }
    }

    r->patrol_credit += r->blocks * (elapsed_ms < period_ms ? elapsed_ms : period_ms);
    for (; r->patrol_credit >= period_ms; r->patrol_credit -= period_ms) {
        raise_need(r, r->patrolled, REBUILD_SOME_TIME);
        r->patrolled++;
        if (r->patrolled == r->blocks) {
            r->patrolled = 0;
        }
    }
}

bool rebuild_is_ready(const struct set_rebuild *r)
{
    return r->waiting[REBUILD_FIRST] == 0 && (r->scan.limit == 0 || r->scan_need != REBUILD_FIRST);
}

/* ---- scans ---- */

static bool scan_buckets(struct set_rebuild *r, enum rebuild_need need)
{
    if (r->waiting[need] == 0) {
        return false;
    }

    const uint8_t *found = memchr(r->needs + r->cursor, (int)need, r->blocks - r->cursor);
    if (found == NULL) {
        found = memchr(r->needs, (int)need, r->cursor);
    }
    r->cursor = (size_t)(found - r->needs);

    size_t first = r->cursor * BLOCK_BUCKETS, end = first;
    for (; r->cursor < r->blocks && r->needs[r->cursor] == need && end - first < SCAN_PARTS; end += BLOCK_BUCKETS) {
        change_need(r, r->cursor++, REBUILD_NOT);
    }
    if (end > r->sums->count) {
        end = r->sums->count;
    }

    for (size_t bucket = first; bucket < end; bucket++) {
        r->before[bucket - first] = sums_around(r->sums, sums_bucket_range(r->sums, bucket));
    }

    struct hearsay_range range = {sums_bucket_range(r->sums, first).first, sums_bucket_range(r->sums, end - 1).last};
    scan_begin(&r->scan, range, r->sums->shift);
    r->scan_need = need;
    r->holder = 0;
    return true;
}

/* Makes a bucket's sum match its listing. `before` is the sum when the listing began. If the bucket has changed since, the listing may
 * be outdated, so the program lists it again. */
static void correct_bucket(struct set_rebuild *r, size_t bucket, struct row_sum before)
{
    struct hearsay_range range = sums_bucket_range(r->sums, bucket);
    struct row_sum listed = scan_part(&r->scan, range.first), present = sums_around(r->sums, range);
    if (listed.hash == before.hash || listed.hash == present.hash) {
        return;
    }

    bool has_changed = present.hash != before.hash;
    if (has_changed) {
        raise_need(r, bucket / BLOCK_BUCKETS, r->scan_need == REBUILD_AGAIN ? REBUILD_NEXT_ROUND : REBUILD_AGAIN);
    }
    if (!has_changed || r->scan_need == REBUILD_FIRST) {
        sums_add(r->sums, bucket, sums_minus(listed, before));
        if (r->is_built && r->scan_need != REBUILD_AGAIN) {
            r->corrected++;
        }
    }
}

static void correct_buckets(struct set_rebuild *r)
{
    size_t first = sums_bucket_of(r->sums, r->scan.range.first), last = sums_bucket_of(r->sums, r->scan.range.last);
    for (size_t bucket = first; bucket <= last; bucket++) {
        correct_bucket(r, bucket, r->before[bucket - first]);
    }

    for (uint32_t i = 0; i < 2 * r->holders->count; i++) {
        struct set_margin *margin = &r->holders->all[i / 2].margins[i % 2];
        margin->needs_scan |= range_overlaps(margin->range, r->scan.range);
    }
    r->is_built |= rebuild_is_ready(r);
}

static bool scan_margin(struct set_rebuild *r)
{
    for (uint32_t i = 0; i < 2 * r->holders->count; i++) {
        struct set_margin *margin = &r->holders->all[i / 2].margins[i % 2];
        if (margin->needs_scan) {
            margin->needs_scan = false;
            scan_begin(&r->scan, margin->range, r->sums->shift);
            r->scan_need = REBUILD_SOME_TIME;
            r->holder = r->holders->all[i / 2].id;
            r->margin = i % 2;
            r->before[0].hash = margin->hash;
            return true;
        }
    }
    return false;
}

static void correct_margin(struct set_rebuild *r)
{
    struct set_holder *holder = holders_find(r->holders, r->holder);
    if (holder != NULL) {
        holder->margins[r->margin].hash += r->scan.total.hash - r->before[0].hash;
        holder->margins[r->margin].is_unknown = false;
    }
}

bool rebuild_advance(struct set_rebuild *r)
{
    return r->scan.limit != 0 || scan_buckets(r, REBUILD_FIRST) || scan_buckets(r, REBUILD_AGAIN) || scan_margin(r) ||
           scan_buckets(r, REBUILD_SOME_TIME);
}

hearsay_err rebuild_take(struct set_rebuild *r, uint64_t last, const struct hearsay_row *rows, size_t count)
{
    scan_shorten(&r->scan, last);
    hearsay_err err = scan_take(&r->scan, rows, count);
    if (err == HEARSAY_OK && r->scan.limit == 0) {
        if (r->holder == 0) {
            correct_buckets(r);
        } else {
            correct_margin(r);
        }
    }
    return err;
}
