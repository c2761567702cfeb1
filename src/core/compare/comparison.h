/* SPDX-License-Identifier: MIT
 *
 * Runs the walk (walk.h) as a dialogue in which two sides take turns, to find the rows in which they differ. A side answers each item:
 *
 *     CHILDREN    the children that differ join its backlog
 *     PRINTS      UNMATCHED, or CHILDREN if it has too many rows there
 *     UNMATCHED   FOUND for each difference
 *
 * Then it describes some nodes of its backlog, which holds the nodes that are known to differ. The deepest nodes of both backlogs go
 * first, which bounds their size. A message without items ends the dialogue if both backlogs are empty.
 */
#ifndef HEARSAY_COMPARE_COMPARISON_H
#define HEARSAY_COMPARE_COMPARISON_H

#include "core/compare/scan.h"
#include <hearsay/compare.h>

/* Returns the scan that the current HEARSAY_STEP_LIST belongs to. */
struct row_scan *comparison_scan(struct hearsay_comparison *c);
/* After hearsay_comparison_list: did the listing contradict the sums? Then *range says where. */
bool comparison_is_stale(const struct hearsay_comparison *c, struct hearsay_range *range);
bool comparison_is_done(const struct hearsay_comparison *c);

/* Wide turns save round trips. Both sides must allow them before they receive a message. */
void comparison_allow_wide_turns(struct hearsay_comparison *c);
/* After HEARSAY_STEP_SEND. Turns grow only while they are quick, so that a slow program does not seem to hang. */
void comparison_adapt_width(struct hearsay_comparison *c, bool was_quick);

#endif
