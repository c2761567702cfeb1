/* SPDX-License-Identifier: MIT
 *
 * A sketch of a set of facts: an invertible Bloom table (D. Eppstein et al., "What's the difference?", SIGCOMM 2011). Two sketches give the
 * facts that only one of the sets has, if these are few. A fact is a hash of 48 bits and 16 bits that check it. Adding and removing a fact
 * are the same operation.
 */
#ifndef HEARSAY_BASE_SKETCH_H
#define HEARSAY_BASE_SKETCH_H

#include "core/base/bytes.h"

#define SKETCH_ROWS 3
#define SKETCH_WIDE 48   /* cells in a row; they give about 110 facts */
#define SKETCH_NARROW 12 /* about 20 facts */
#define SKETCH_CELLS (SKETCH_ROWS * SKETCH_WIDE)

struct sketch {
    uint64_t sum;
    uint64_t cells[SKETCH_ROWS][SKETCH_WIDE];
};

/* Never 0. */
uint64_t sketch_fact(uint64_t hash);
/* Does nothing for 0. */
void sketch_toggle(struct sketch *s, uint64_t fact);
/* Adds `from` to the first `width` cells of each row. width divides SKETCH_WIDE. */
void sketch_fold(struct sketch *s, const struct sketch *from, unsigned width);
/* Takes facts out of a sketch of this width. True if it is empty afterwards. One that is too full gives a false fact now and then. */
bool sketch_peel(struct sketch *s, unsigned width, uint64_t facts[SKETCH_CELLS], unsigned *count);

#endif
