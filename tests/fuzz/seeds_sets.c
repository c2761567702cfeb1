/* SPDX-License-Identifier: MIT
 *
 * Seeds for fuzz_sets.c: the shapes of two tables, and then mostly zeros with a disturbance here and there.
 */
#include "seeds.h"

#include "core/base/rng.h"

void seeds_sets(void)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned number = 0; number < 100; number++) {
        uint8_t bytes[300];
        for (size_t i = 0; i < sizeof bytes; i++) {
            bool is_shape = i < 3;
            bytes[i] = rng_below(&rng, is_shape ? 2 : 2 + number % 20) == 0 ? (uint8_t)rng_below(&rng, is_shape ? 256 : 13) : 0;
        }
        seed("sets", -1, (struct hearsay_bytes){bytes, sizeof bytes});
    }
}
