/* SPDX-License-Identifier: MIT
 *
 * Answers the walk's questions about a node from the sums where it can, and from a scan otherwise, because a scan makes the program read
 * its storage.
 */
#include "core/compare/row_tree.h"

struct hearsay_range row_tree_range(const struct row_tree *tree, struct walk_node node)
{
    return range_common(tree->range, (struct hearsay_range){walk_first(node), walk_last(node)});
}

struct walk_node row_tree_top(const struct row_tree *tree)
{
    struct walk_node node = {0, 0};
    while (node.level < 64 && (tree->range.first ^ tree->range.last) >> (60 - node.level) == 0) {
        node = walk_child(node, tree->range.first >> (60 - node.level) & 15);
    }
    return node;
}

static bool is_above_buckets(const struct row_tree *tree, struct walk_node node)
{
    return node.level < 64 - tree->sums->shift;
}

static bool is_scanned(const struct row_tree *tree, struct walk_node node)
{
    return tree->has_scan && tree->scan.limit == 0 && tree->scanned.level == node.level && tree->scanned.index == node.index;
}

/* Returns true if the last scan covers exactly this node. Otherwise it begins such a scan. */
static bool need_scan(struct row_tree *tree, struct walk_node node)
{
    if (is_scanned(tree, node)) {
        return true;
    }

    tree->has_scan = true;
    tree->scanned = node;
    scan_begin(&tree->scan, row_tree_range(tree, node), node.level == 64 ? 0 : 60u - node.level);
    return false;
}

bool row_tree_is_stale(const struct row_tree *tree)
{
    bool has_buckets = tree->scanned.level <= 64 - tree->sums->shift;
    return tree->scan.limit == 0 && has_buckets && sums_around(tree->sums, tree->scan.range).hash != tree->scan.total.hash;
}

/*
 * Did the last scan cover this node, and find all its rows in one child? Then we need no new scan. Without this, close positions, such as
 * serial numbers in a wide range, would be listed again at each level.
 */
static bool has_only_child(const struct row_tree *tree, struct walk_node node)
{
    const struct row_scan *s = &tree->scan;
    bool has_rows_from_above = tree->has_scan && s->limit == 0 && s->positions > 0 && node.level > tree->scanned.level;
    if (!has_rows_from_above || !range_has(row_tree_range(tree, node), s->highest)) {
        return false;
    }
    return (s->lowest[0].position ^ s->highest) >> (60 - node.level) == 0;
}

static uint64_t estimate_rows(void *context, struct walk_node node)
{
    const struct row_tree *tree = context;
    return is_scanned(tree, node) ? tree->scan.positions : sums_around(tree->sums, row_tree_range(tree, node)).rows;
}

static bool sum_children(void *context, struct walk_node node, struct digest digests[16])
{
    struct row_tree *tree = context;
    bool uses_sums = is_above_buckets(tree, node) && !is_scanned(tree, node);
    if (!uses_sums && !has_only_child(tree, node) && !need_scan(tree, node)) {
        return false;
    }

    for (unsigned i = 0; i < 16; i++) {
        struct walk_node child = walk_child(node, i);
        struct row_sum sum = {0, 0};
        if (uses_sums) {
            sum = sums_around(tree->sums, row_tree_range(tree, child));
        } else if (is_scanned(tree, node)) {
            sum = scan_part(&tree->scan, walk_first(child));
        } else if (range_has(row_tree_range(tree, child), tree->scan.highest)) {
            sum = tree->scan.total;
        }
        digests[i] = (struct digest){sum.hash, sum.rows};
    }
    return true;
}

static bool list_node(void *context, struct walk_node node, struct walk_row rows[WALK_PRINTS_MAX], size_t *count)
{
    struct row_tree *tree = context;
    /* The walk will divide so large a node, so it needs no rows. */
    if (is_above_buckets(tree, node) && estimate_rows(tree, node) > WALK_PRINTS_MAX) {
        memset(rows, 0, WALK_PRINTS_MAX * sizeof *rows);
        *count = WALK_PRINTS_MAX + 1;
        return true;
    }

    if (!need_scan(tree, node)) {
        return false;
    }

    const struct row_scan *s = &tree->scan;
    *count = s->positions > WALK_PRINTS_MAX ? WALK_PRINTS_MAX + 1 : (size_t)s->positions;
    for (size_t i = 0; i < *count && i < WALK_PRINTS_MAX; i++) {
        rows[i] = (struct walk_row){s->lowest[i].position, {s->lowest[i].sum.hash, s->lowest[i].sum.rows}, NULL};
    }
    return true;
}

struct walk row_tree_walk(struct row_tree *tree, uint32_t salt)
{
    static const struct walk_tree functions = {estimate_rows, sum_children, list_node, .level_max = 64};
    return (struct walk){&functions, tree, salt};
}
