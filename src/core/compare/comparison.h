/* SPDX-License-Identifier: MIT
 *
 * The walk as a dialogue of two sides that take turns. A side answers each item of the other's message:
 *
 *     CHILDREN    the children that differ join its backlog
 *     PRINTS      UNMATCHED, or CHILDREN if it has too many rows there
 *     UNMATCHED   FOUND for each difference
 *
 * Then it describes some nodes of its backlog. The deepest nodes of both backlogs go first, which bounds them. A message without items ends
 * the dialogue if both backlogs are empty.
 */
#ifndef HEARSAY_COMPARE_COMPARISON_H
#define HEARSAY_COMPARE_COMPARISON_H

#include "core/compare/scan.h"
#include <hearsay/compare.h>

/* The scan that HEARSAY_STEP_LIST is for. */
struct row_scan *comparison_scan(struct hearsay_comparison *c);
/* After hearsay_comparison_list: did the listing contradict the sums? Then *range says where. */
bool comparison_is_stale(const struct hearsay_comparison *c, struct hearsay_range *range);
bool comparison_is_done(const struct hearsay_comparison *c);

#endif
