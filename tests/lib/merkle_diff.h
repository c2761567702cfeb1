/* SPDX-License-Identifier: MIT
 *
 * Finds the differences of two trees in one process, as two nodes do by messages. merkle_diff calls found with the item of either side
 * (NULL: it lacks the key or has another digest under the same place). It returns the number of nodes that it compared.
 */
#ifndef HEARSAY_TESTS_MERKLE_DIFF_H
#define HEARSAY_TESTS_MERKLE_DIFF_H

#include "core/store/merkle/merkle.h"

#define DIFF_LEAF_KEYS 16

typedef void (*merkle_found)(void *context, const struct index_item *a, const struct index_item *b);

static inline bool digest_equal(struct digest a, struct digest b)
{
    return a.lo == b.lo && a.hi == b.hi;
}

struct diff_side {
    const struct merkle *m;
    struct index_cursor cursor;
    bool has_item;
    struct index_item item;
    struct digest digest;
};

static inline void diff_step(struct diff_side *s, uint64_t last)
{
    s->has_item = merkle_next(s->m, &s->cursor, last, &s->digest);
    s->item = (struct index_item){s->cursor.place, s->cursor.entry};
}

static inline void diff_leaf(const struct merkle *a, const struct merkle *b, uint64_t first, uint64_t last, merkle_found found,
                             void *context)
{
    struct diff_side x = {.m = a, .cursor.place = first}, y = {.m = b, .cursor.place = first};
    diff_step(&x, last);
    diff_step(&y, last);
    while (x.has_item || y.has_item) {
        bool has_x = x.has_item && (!y.has_item || x.item.place <= y.item.place);
        bool has_y = y.has_item && (!x.has_item || y.item.place <= x.item.place);
        if (has_x != has_y || !digest_equal(x.digest, y.digest)) {
            found(context, has_x ? &x.item : NULL, has_y ? &y.item : NULL);
        }
        if (has_x) {
            diff_step(&x, last);
        }
        if (has_y) {
            diff_step(&y, last);
        }
    }
}

/* Depth first without recursion: at most 16 children of at most 16 levels, the next node follows from the present one. */
static inline uint64_t merkle_diff(const struct merkle *a, const struct merkle *b, merkle_found found, void *context)
{
    uint64_t compared = 0, place = 0, count = a->count > b->count ? a->count : b->count;
    unsigned depth = 0;
    for (;;) {
        uint64_t last = depth == 0 ? UINT64_MAX : place | UINT64_MAX >> depth;
        compared++;
        if (!digest_equal(merkle_node(a, place, depth), merkle_node(b, place, depth))) {
            if (depth < 60 && count >> depth > DIFF_LEAF_KEYS) {
                depth += 4;
                continue;
            }
            diff_leaf(a, b, place, last, found, context);
        }
        if (last == UINT64_MAX) {
            return compared;
        }
        place = last + 1;
        while (depth > 4 && place << (depth - 4) == 0) { /* it was the last child: go on beside the parent */
            depth -= 4;
        }
    }
}

#endif
