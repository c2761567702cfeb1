/* SPDX-License-Identifier: MIT
 *
 * Visits the items of a tree of tsearch() in their order, with a context; musl lacks twalk_r(). Walks may be nested.
 */
#ifndef HEARSAY_AGENT_TREE_WALK_H
#define HEARSAY_AGENT_TREE_WALK_H

#include <search.h>

static _Thread_local struct tree_walker {
    void (*visit)(void *context, void *item);
    void *context;
} tree_walker;

static inline void tree_walk_step(const void *node, VISIT order, int)
{
    if (order == postorder || order == leaf) { /* "postorder" is between the children */
        tree_walker.visit(tree_walker.context, *(void *const *)node);
    }
}

static inline void tree_walk(const void *tree, void (*visit)(void *context, void *item), void *context)
{
    struct tree_walker outer = tree_walker;
    tree_walker = (struct tree_walker){visit, context};
    twalk(tree, tree_walk_step);
    tree_walker = outer;
}

#endif
