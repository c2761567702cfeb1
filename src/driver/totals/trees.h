/* SPDX-License-Identifier: MIT
 *
 * Lookups in a tree of tsearch(), which can find neither its ends nor an item's successor by itself. Each returns an item or nullptr, and
 * takes logarithmic time.
 */
#ifndef HEARSAY_DRIVER_TOTALS_TREES_H
#define HEARSAY_DRIVER_TOTALS_TREES_H

#include <search.h>

typedef int tree_order(const void *a, const void *b);

struct tree_descent {
    const void *previous;
    tree_order *order;
    const void **found;
};

static inline void *tree_find(void *tree, const void *like, tree_order *order)
{
    void **node = tfind(like, &tree, order);
    return node != nullptr ? *node : nullptr;
}

static inline int tree_descend_to_next(const void *descent, const void *item)
{
    const struct tree_descent *d = descent;
    if (d->previous != nullptr && d->order(d->previous, item) >= 0) {
        return 1;
    }
    *d->found = item;
    return -1;
}

static inline int tree_descend_to_last(const void *descent, const void *item)
{
    *((const struct tree_descent *)descent)->found = item;
    return 1;
}

static inline void *tree_next(void *tree, const void *previous, tree_order *order)
{
    const void *found = nullptr;
    (void)tfind(&(struct tree_descent){previous, order, &found}, &tree, tree_descend_to_next);
    return (void *)found;
}

static inline void *tree_first(void *tree)
{
    return tree_next(tree, nullptr, nullptr);
}

static inline void *tree_last(void *tree)
{
    const void *found = nullptr;
    (void)tfind(&(struct tree_descent){.found = &found}, &tree, tree_descend_to_last);
    return (void *)found;
}

#endif
