/* SPDX-License-Identifier: MIT
 *
 * Walks a tree of tsearch() with a context, like glibc's twalk_r(), which musl lacks. Walks may be nested.
 */
#ifndef HEARSAY_AGENT_TREE_WALK_H
#define HEARSAY_AGENT_TREE_WALK_H

#include <search.h>

static _Thread_local struct tree_walker {
    void (*visit)(const void *node, VISIT order, void *context);
    void *context;
} tree_walker;

static inline void tree_walk_step(const void *node, VISIT order, int depth)
{
    (void)depth;
    tree_walker.visit(node, order, tree_walker.context);
}

static inline void tree_walk(const void *tree, void (*visit)(const void *node, VISIT order, void *context), void *context)
{
    struct tree_walker outer = tree_walker;
    tree_walker = (struct tree_walker){visit, context};
    twalk(tree, tree_walk_step);
    tree_walker = outer;
}

#endif
