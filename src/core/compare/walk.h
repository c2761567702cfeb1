/* SPDX-License-Identifier: MIT
 *
 * Finds where two Merkle trees differ, without sending the rows that are equal. The shared store and the replicated sets both use it.
 *
 * A row is one item of the data, such as an entry of the store. Each row has a position, such as the hash of its key. In this file a node
 * is a node of the tree, not a member. It covers the positions with one prefix, and its 16 children extend that prefix by one hexadecimal
 * digit. A node's digest is the sum of the hashes of its rows. The two sides take turns:
 *
 *  1. One side describes a node that differs (walk_describe). For a large node it sends the digests of the 16 children. For a node with
 *     few rows it sends a short fingerprint (a *print*) of each row.
 *  2. If the other side gets digests, it compares them with its own (walk_compare_children). It then takes step 1 for each child that
 *     differs.
 *  3. If it gets prints, it compares them with those of its own rows (walk_match). A print that only one side has is a row that differs.
 *
 * For example, A and B share 4,000 rows, and only A has one more, whose position begins with the digits 3c:
 *
 *     A to B   the digests of the nodes 0 to f, with about 250 rows each     B finds that only 3 differs
 *     B to A   the digests of the nodes 30 to 3f, with about 16 rows each    A finds that only 3c differs
 *     A to B   the prints of its rows in 3c                                  B lacks one of them, and asks for that row
 *
 * Digests and prints are cut to 32 bits, so two different ones can look equal. Each such descent, a *walk*, therefore mixes a new salt
 * into them, and the next walk finds what this one has missed.
 *
 * These functions keep no state. Their caller supplies the tree, and sends the descriptions.
 */
#ifndef HEARSAY_COMPARE_WALK_H
#define HEARSAY_COMPARE_WALK_H

#include "core/base/cursor.h"
#include "core/base/siphash.h"

/* The most rows of one node that are compared one by one; a node with more is divided. The wire format numbers these rows with one byte, so
 * the limit cannot grow. */
#define WALK_PRINTS_MAX 256

/* A node covers the positions whose first `level` bits are `index`. */
struct walk_node {
    uint8_t level;
    uint64_t index;
};

struct walk_row {
    uint64_t position;
    struct digest digest;
    void *owner; /* the tree's own handle for the row */
};

/* A function returns false if it cannot answer yet. The caller of the walk repeats the step later. */
struct walk_tree {
    /* About how many rows the node has. */
    uint64_t (*estimate)(void *context, struct walk_node node);
    /* An empty child has the digest 0. */
    bool (*digests)(void *context, struct walk_node node, struct digest digests[16]);
    /* A *count above WALK_PRINTS_MAX says that the node has more rows than fit. */
    bool (*rows)(void *context, struct walk_node node, struct walk_row rows[WALK_PRINTS_MAX], size_t *count);
    uint8_t level_max;
    bool prints_positions; /* the upper half of a print is the next 16 bits of the row's position */
};

struct walk {
    const struct walk_tree *tree;
    void *context;
    uint32_t salt;
};

enum walk_form { WALK_WAITS, WALK_CHILDREN, WALK_PRINTS };

/* Our description of a node, in one of the two forms. */
struct walk_view {
    uint16_t bitmap; /* the children that are not empty */
    uint32_t digests[16];

    size_t count;
    struct walk_row rows[WALK_PRINTS_MAX];
    uint32_t prints[WALK_PRINTS_MAX];
    bool is_shared[WALK_PRINTS_MAX];     /* after walk_match: the other side has this print too */
    uint16_t slots[2 * WALK_PRINTS_MAX]; /* after walk_match: a hash table of the prints, with row + 1 */
};

static inline uint64_t walk_first(struct walk_node node)
{
    return node.level == 0 ? 0 : node.index << (64 - node.level);
}

static inline uint64_t walk_last(struct walk_node node)
{
    return walk_first(node) | (node.level == 64 ? 0 : UINT64_MAX >> node.level);
}

static inline struct walk_node walk_child(struct walk_node node, unsigned child)
{
    return (struct walk_node){(uint8_t)(node.level + 4), node.index << 4 | child};
}

/* Describes a node that differs. */
enum walk_form walk_describe(const struct walk *walk, struct walk_node node, struct walk_view *own);
/* Compares their children with ours, and sets a bit in *differing for each that differs. Returns false if the tree cannot answer yet. */
bool walk_compare_children(const struct walk *walk, struct walk_node node, uint16_t bitmap, const uint32_t digests[16],
                           uint16_t *differing);
/* Describes a node by prints, or by children if it has too many rows. */
enum walk_form walk_list(const struct walk *walk, struct walk_node node, struct walk_view *own);
/* Describes a node by children. WALK_PRINTS says that it cannot be divided. */
enum walk_form walk_divide(const struct walk *walk, struct walk_node node, struct walk_view *own);
/* Compares their prints with ours. */
void walk_match(struct walk_view *own, struct reader theirs);
/* After walk_match: do we have this print? */
bool walk_has(const struct walk_view *own, uint32_t print);

#endif
