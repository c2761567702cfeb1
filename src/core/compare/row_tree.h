/* SPDX-License-Identifier: MIT
 *
 * Presents a program's rows as a tree for the walk. The sums describe the nodes above the buckets. For any other node the tree begins a
 * scan, and the walk waits for it.
 *
 * Sums may include rows outside the compared range, and scans never do. That is safe: if two such sums are equal, the rows inside the range
 * are equal too.
 */
#ifndef HEARSAY_COMPARE_ROW_TREE_H
#define HEARSAY_COMPARE_ROW_TREE_H

#include "core/compare/scan.h"

struct row_tree {
    const struct hearsay_sums *sums;
    struct hearsay_range range; /* the positions that are compared */
    struct row_scan scan;
    struct walk_node scanned;
    bool has_scan;
};

/* Only nodes that overlap the tree's range may be walked. */
struct walk row_tree_walk(struct row_tree *tree, uint32_t salt);
/* The positions of a node that are compared. */
struct hearsay_range row_tree_range(const struct row_tree *tree, struct walk_node node);
/* The smallest node that contains the tree's range. */
struct walk_node row_tree_top(const struct row_tree *tree);
/* Do the rows of the last scan contradict the sums? */
bool row_tree_is_stale(const struct row_tree *tree);

#endif
