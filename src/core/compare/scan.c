/* SPDX-License-Identifier: MIT
 *
 * See scan.h. A full page may end among the rows of one position, so the next page begins with that position again. A position that fills
 * a whole page is listed alone and without a limit.
 */
#include "core/compare/scan.h"

#define PAGE_ROWS 1024
#define ALL_ROWS INT32_MAX /* every database takes this as a limit */

void scan_begin(struct row_scan *s, struct hearsay_range range, unsigned shift)
{
    s->page = s->range = range;
    s->limit = PAGE_ROWS;
    s->shift = shift;
    s->total = (struct row_sum){0, 0};
    s->positions = 0;
    memset(s->parts, 0, sizeof s->parts);
}

void scan_shorten(struct row_scan *s, uint64_t last)
{
    s->page.last = last;
}

struct row_sum scan_part(const struct row_scan *s, uint64_t position)
{
    return s->parts[(position >> s->shift) % SCAN_PARTS];
}

static bool fits_page(struct hearsay_range page, const struct hearsay_row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!range_has(page, rows[i].position) || rows[i].fingerprint == 0) {
            return false;
        }
        page.first = rows[i].position;
    }
    return true;
}

static void add_listed(struct row_scan *s, const struct hearsay_row *row)
{
    struct row_sum sum = sums_of_row(row->position, row->fingerprint), *part = &s->parts[(row->position >> s->shift) % SCAN_PARTS];
    bool is_new = s->positions == 0 || row->position != s->highest;
    *part = sums_plus(*part, sum);
    s->total = sums_plus(s->total, sum);
    s->positions += is_new;
    s->highest = row->position;
    if (s->positions <= WALK_PRINTS_MAX) {
        size_t last = (size_t)s->positions - 1;
        s->lowest[last].position = row->position;
        s->lowest[last].sum = is_new ? sum : sums_plus(s->lowest[last].sum, sum);
    }
}

hearsay_err scan_take(struct row_scan *s, const struct hearsay_row *rows, size_t count)
{
    if (rows == NULL && count > 0) {
        return HEARSAY_ERR_NULL;
    }
    if (s->limit == 0) {
        return HEARSAY_ERR_NOT_ASKED;
    }
    if (!fits_page(s->page, rows, count)) {
        return HEARSAY_ERR_ROWS;
    }
    bool is_full = count >= s->limit;
    for (size_t i = 0; i < count && !(is_full && rows[i].position == rows[count - 1].position); i++) {
        add_listed(s, &rows[i]);
    }
    if (!is_full) {
        s->limit = s->page.last == s->range.last ? 0 : PAGE_ROWS;
        s->page = (struct hearsay_range){s->page.last + 1, s->range.last};
    } else if (rows[0].position == rows[count - 1].position) {
        s->limit = ALL_ROWS;
        s->page = (struct hearsay_range){rows[0].position, rows[0].position};
    } else {
        s->page.first = rows[count - 1].position;
    }
    return HEARSAY_OK;
}
