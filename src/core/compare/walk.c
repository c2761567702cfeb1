/* SPDX-License-Identifier: MIT
 *
 * Describes and compares single nodes of a hash tree. The store and the replicated sets share these steps, and each supplies its tree.
 */
#include "core/compare/walk.h"

/* A node with more rows is described by its children instead of row by row. A lower limit would add round trips to the descent, and a
 * higher one would send many fingerprints of equal rows. */
#define LEAF_ROWS 24

#define SLOTS (2 * WALK_PRINTS_MAX)

static uint32_t salted(struct digest d, uint32_t salt)
{
    uint64_t x = (d.lo ^ (d.hi << 32 | d.hi >> 32)) + salt * UINT64_C(0xd6e8feb86659fd93);
    x *= 0x9e3779b97f4a7c15u;
    x ^= x >> 29;
    x *= 0xbf58476d1ce4e5b9u;
    return (uint32_t)(x >> 32);
}

static uint32_t print_of(const struct walk *walk, struct walk_node node, const struct walk_row *row)
{
    uint32_t print = salted(row->digest, walk->salt);
    if (!walk->tree->prints_positions) {
        return print;
    }
    return (uint32_t)(row->position << node.level >> 48) << 16 | print >> 16;
}

static bool find_children(const struct walk *walk, struct walk_node node, uint16_t *bitmap, uint32_t digests[16])
{
    struct digest whole[16];
    if (!walk->tree->digests(walk->context, node, whole)) {
        return false;
    }

    *bitmap = 0;
    for (unsigned i = 0; i < 16; i++) {
        bool has_rows = whole[i].lo != 0 || whole[i].hi != 0;
        *bitmap |= (uint16_t)((unsigned)has_rows << i);
        digests[i] = has_rows ? salted(whole[i], walk->salt) : 0;
    }
    return true;
}

enum walk_form walk_divide(const struct walk *walk, struct walk_node node, struct walk_view *own)
{
    if (node.level + 4 > walk->tree->level_max) {
        return WALK_PRINTS;
    }
    if (!find_children(walk, node, &own->bitmap, own->digests)) {
        return WALK_WAITS;
    }
    return own->bitmap != 0 ? WALK_CHILDREN : WALK_PRINTS;
}

enum walk_form walk_list(const struct walk *walk, struct walk_node node, struct walk_view *own)
{
    if (!walk->tree->rows(walk->context, node, own->rows, &own->count)) {
        return WALK_WAITS;
    }

    bool is_cut = own->count > WALK_PRINTS_MAX;
    if (is_cut) {
        own->count = WALK_PRINTS_MAX;
    }
    for (size_t i = 0; i < own->count; i++) {
        own->prints[i] = print_of(walk, node, &own->rows[i]);
    }
    return is_cut ? walk_divide(walk, node, own) : WALK_PRINTS;
}

enum walk_form walk_describe(const struct walk *walk, struct walk_node node, struct walk_view *own)
{
    enum walk_form form = walk->tree->estimate(walk->context, node) > LEAF_ROWS ? walk_divide(walk, node, own) : WALK_PRINTS;
    return form == WALK_PRINTS ? walk_list(walk, node, own) : form;
}

bool walk_compare_children(const struct walk *walk, struct walk_node node, uint16_t bitmap, const uint32_t digests[16], uint16_t *differing)
{
    uint32_t ours[16];
    if (!find_children(walk, node, differing, ours)) {
        return false;
    }

    *differing ^= bitmap;
    for (unsigned i = 0; i < 16; i++) {
        *differing |= (uint16_t)((unsigned)(digests[i] != ours[i]) << i);
    }
    return true;
}

/* The slot that has this print, or the free slot where it belongs. */
static unsigned slot_of_print(const struct walk_view *own, uint32_t print)
{
    unsigned slot = print % SLOTS;
    while (own->slots[slot] != 0 && own->prints[own->slots[slot] - 1] != print) {
        slot = (slot + 1) % SLOTS;
    }
    return slot;
}

void walk_match(struct walk_view *own, struct reader theirs)
{
    bool is_hit[SLOTS] = {false};
    memset(own->slots, 0, sizeof own->slots);
    for (size_t i = 0; i < own->count; i++) {
        own->slots[slot_of_print(own, own->prints[i])] = (uint16_t)(i + 1);
    }

    while (reader_left(&theirs) > 0) {
        is_hit[slot_of_print(own, reader_u32(&theirs))] = true;
    }

    for (size_t i = 0; i < own->count; i++) {
        own->is_shared[i] = is_hit[slot_of_print(own, own->prints[i])];
    }
}

bool walk_has(const struct walk_view *own, uint32_t print)
{
    return own->slots[slot_of_print(own, print)] != 0;
}
