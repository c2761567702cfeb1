/* SPDX-License-Identifier: MIT
 *
 * Builds the sums of a set from the program's listings: at the start, slowly in the background, and wherever a comparison has found them
 * wrong.
 *
 * Rows change meanwhile, and a listing may or may not show a change that is reported during it. Such a bucket is listed again. Until then
 * its sum may count the change twice, which costs a needless comparison. It never lacks the change, which could hide a real difference.
 */
#ifndef HEARSAY_SETS_REBUILD_H
#define HEARSAY_SETS_REBUILD_H

#include "core/compare/scan.h"
#include "core/sets/holders.h"

enum rebuild_need {
    REBUILD_NOT,
    REBUILD_SOME_TIME,
    REBUILD_NEXT_ROUND, /* it changed during two listings in a row */
    REBUILD_AGAIN,      /* it changed during its listing */
    REBUILD_FIRST       /* the sums know nothing of its rows */
};

struct set_rebuild {
    struct hearsay_sums *sums;
    struct set_holders *holders;
    uint8_t *needs; /* an enum rebuild_need for each block of buckets */
    size_t blocks, cursor;
    size_t waiting[REBUILD_FIRST + 1]; /* blocks by need */
    bool is_built;                     /* every bucket has been listed or loaded */
    uint64_t corrected;
    size_t patrolled;       /* the block that the background scan marks next */
    uint64_t patrol_credit; /* the background scan may mark one block for each period_ms in here */

    struct row_scan scan;
    enum rebuild_need scan_need;
    uint32_t holder; /* the holder whose margin is being scanned; 0 = the scan is for buckets */
    unsigned margin;
    struct row_sum before[SCAN_PARTS]; /* the sums when the scan began */
};

/* Returns false if memory is out. */
bool rebuild_init(struct set_rebuild *r, struct turn *turn, struct hearsay_sums *sums, struct set_holders *holders, bool is_built);
void rebuild_deinit(struct set_rebuild *r);
void rebuild_mark(struct set_rebuild *r, struct hearsay_range range, enum rebuild_need need);
/* Marks the next buckets for the background scan, so that it covers all once in period_ms. Call it once in each round. */
void rebuild_patrol(struct set_rebuild *r, uint64_t elapsed_ms, uint64_t period_ms);
/* Begins the most urgent scan, unless one is running. Returns true if r->scan waits for a page. */
bool rebuild_advance(struct set_rebuild *r);
/* Takes the rows that the program has listed for the scan's page, which ends at the position `last`. */
hearsay_err rebuild_take(struct set_rebuild *r, uint64_t last, const struct hearsay_row *rows, size_t count);
/* Has everything with REBUILD_FIRST been listed? */
bool rebuild_is_ready(const struct set_rebuild *r);

#endif
