/* SPDX-License-Identifier: MIT
 *
 * A scan has the program list a range page by page, and adds the rows up. Its memory does not depend on the number of rows. Rows that
 * share a position count as one row of the walk.
 */
#ifndef HEARSAY_COMPARE_SCAN_H
#define HEARSAY_COMPARE_SCAN_H

#include "core/compare/sums.h"
#include "core/compare/walk.h"

#define SCAN_PARTS 256

struct row_scan {
    struct hearsay_range page; /* the program shall list the first `limit` rows of this range next */
    size_t limit;              /* 0 = the scan is complete */
    struct hearsay_range range;
    unsigned shift;
    struct row_sum total, parts[SCAN_PARTS];
    uint64_t positions, highest; /* how many distinct positions were listed, and the last one */
    struct {
        uint64_t position;
        struct row_sum sum;
    } lowest[WALK_PRINTS_MAX];
};

/* Each part has 2^shift positions. The range must touch at most SCAN_PARTS parts. */
void scan_begin(struct row_scan *s, struct hearsay_range range, unsigned shift);
/* Lets the page end earlier. */
void scan_shorten(struct row_scan *s, uint64_t last);
/* Takes a page. An error changes nothing. */
hearsay_err scan_take(struct row_scan *s, const struct hearsay_row *rows, size_t count);
/* The sum of the part with this position. */
struct row_sum scan_part(const struct row_scan *s, uint64_t position);

#endif
