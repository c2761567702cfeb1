/* SPDX-License-Identifier: MIT
 *
 * A sketch lets two nodes find the few facts in which their sets differ, without sending the sets. It is an invertible Bloom table (D.
 * Eppstein et al., "What's the difference?", SIGCOMM 2011). A fact is a hash of 48 bits and a checksum of 16 bits. Adding and removing a
 * fact are the same operation.
 */
#ifndef HEARSAY_BASE_SKETCH_H
#define HEARSAY_BASE_SKETCH_H

#include "core/base/bytes.h"

#define SKETCH_ROWS 3

/* The cells in each row of a full sketch, which decodes about 110 differences. It just fits into a message. Receivers accept only this
 * width and SKETCH_NARROW, so another one would not work with older nodes. */
#define SKETCH_WIDE 48

/* The cells in each row of the small sketch that is tried first, which decodes about 20 differences. It keeps the usual repair small, and
 * must divide SKETCH_WIDE, from which it is folded. */
#define SKETCH_NARROW 12

#define SKETCH_CELLS (SKETCH_ROWS * SKETCH_WIDE)

struct sketch {
    uint64_t sum; /* the XOR of all facts */
    uint64_t cells[SKETCH_ROWS][SKETCH_WIDE];
};

/* Turns a hash into a fact, which is never 0. */
uint64_t sketch_fact(uint64_t hash);
/* Adds the fact, or removes it if it is there. Does nothing for 0. */
void sketch_toggle(struct sketch *s, uint64_t fact);
/* XORs the cells of `from` into the first `width` cells of each row, and leaves `sum` alone. width must divide SKETCH_WIDE. */
void sketch_fold(struct sketch *s, const struct sketch *from, unsigned width);
/* Extracts the facts from a sketch of this width. Returns true if it is empty afterwards. An overfull sketch sometimes yields a false
 * fact. */
bool sketch_peel(struct sketch *s, unsigned width, uint64_t facts[SKETCH_CELLS], unsigned *count);

#endif
