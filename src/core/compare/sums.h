/* SPDX-License-Identifier: MIT
 *
 * Keeps the sum of the rows' hashes for each bucket of positions, in a Fenwick tree (P. Fenwick, 1994). That takes 16 bytes per bucket and
 * gives the sum of any run of buckets, so the inner nodes of the Merkle tree need no memory. Each bucket is one node of that tree (walk.h).
 */
#ifndef HEARSAY_COMPARE_SUMS_H
#define HEARSAY_COMPARE_SUMS_H

#include "core/base/memory.h"
#include <hearsay/compare.h>

/* Both numbers wrap around, so a sum can also be the difference of two others. */
struct row_sum {
    uint64_t hash, rows;
};

struct hearsay_sums {
    struct hearsay_allocator memory;
    struct hearsay_range range;
    unsigned shift; /* a bucket has 2^shift positions; a multiple of 4 up to 60 */
    size_t count;
    struct row_sum cells[];
};

static inline struct row_sum sums_plus(struct row_sum a, struct row_sum b)
{
    return (struct row_sum){a.hash + b.hash, a.rows + b.rows};
}

static inline struct row_sum sums_minus(struct row_sum a, struct row_sum b)
{
    return (struct row_sum){a.hash - b.hash, a.rows - b.rows};
}

static inline bool range_is_empty(struct hearsay_range r)
{
    return r.first > r.last;
}

static inline bool range_has(struct hearsay_range r, uint64_t position)
{
    return r.first <= position && position <= r.last;
}

static inline bool range_equal(struct hearsay_range a, struct hearsay_range b)
{
    return a.first == b.first && a.last == b.last;
}

static inline struct hearsay_range range_common(struct hearsay_range a, struct hearsay_range b)
{
    return (struct hearsay_range){a.first > b.first ? a.first : b.first, a.last < b.last ? a.last : b.last};
}

static inline bool range_overlaps(struct hearsay_range a, struct hearsay_range b)
{
    return !range_is_empty(range_common(a, b));
}

/* The position must lie in the range of the sums. */
static inline size_t sums_bucket_of(const struct hearsay_sums *s, uint64_t position)
{
    return (size_t)((position >> s->shift) - (s->range.first >> s->shift));
}

/* What one row adds to a sum. The fingerprint 0 adds nothing. */
struct row_sum sums_of_row(uint64_t position, uint64_t fingerprint);
/* The positions of a bucket that lie in the range of the sums. */
struct hearsay_range sums_bucket_range(const struct hearsay_sums *s, size_t bucket);
void sums_add(struct hearsay_sums *s, size_t bucket, struct row_sum change);
/* The sum of all buckets that the range touches. */
struct row_sum sums_around(const struct hearsay_sums *s, struct hearsay_range range);

#endif
