/* SPDX-License-Identifier: MIT
 *
 * Adds facts to sketches and extracts them again. All nodes must map a fact to the same cells, so the hash functions here are part of
 * the wire format.
 */
#include "core/base/sketch.h"

/* The finaliser of SplitMix64. */
static uint64_t scatter(uint64_t z)
{
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31;
}

/* The low 16 bits of a fact are a checksum of the others. It tells a cell with one fact from a cell with the XOR of several. */
static uint64_t with_check(uint64_t fact)
{
    uint64_t key = fact >> 16;
    return key << 16 | scatter(key + 1) >> 48;
}

uint64_t sketch_fact(uint64_t hash)
{
    uint64_t key = scatter(hash) >> 16;
    return with_check((key == 0 ? 1 : key) << 16);
}

static unsigned cell_of(uint64_t fact, unsigned row, unsigned width)
{
    return (unsigned)(fact >> 16 * (row + 1) & 0xffff) % width;
}

static void toggle_cells(struct sketch *s, uint64_t fact, unsigned width)
{
    for (unsigned row = 0; row < SKETCH_ROWS; row++) {
        s->cells[row][cell_of(fact, row, width)] ^= fact;
    }
}

void sketch_toggle(struct sketch *s, uint64_t fact)
{
    s->sum ^= fact;
    toggle_cells(s, fact, SKETCH_WIDE);
}

void sketch_fold(struct sketch *s, const struct sketch *from, unsigned width)
{
    for (unsigned i = 0; i < SKETCH_CELLS; i++) {
        s->cells[i / SKETCH_WIDE][i % width] ^= from->cells[i / SKETCH_WIDE][i % SKETCH_WIDE];
    }
}

bool sketch_peel(struct sketch *s, unsigned width, uint64_t facts[SKETCH_CELLS], unsigned *count)
{
    bool is_empty = false;
    *count = 0;

    for (bool has_found = true; has_found;) {
        has_found = false;
        is_empty = true;
        for (unsigned i = 0; i < SKETCH_ROWS * width; i++) {
            uint64_t fact = s->cells[i / width][i % width];
            is_empty &= fact == 0;

            bool is_single_fact = fact != 0 && fact == with_check(fact) && cell_of(fact, i / width, width) == i % width;
            if (is_single_fact && *count < SKETCH_CELLS) {
                facts[(*count)++] = fact;
                toggle_cells(s, fact, width);
                has_found = true;
            }
        }
    }
    return is_empty;
}
