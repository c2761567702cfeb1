/* SPDX-License-Identifier: MIT
 *
 * The map from ids to objects agrees with a plain array, whatever is inserted and removed.
 */
#include "core/base/check.h"
#include "core/base/id_map.h"
#include "core/base/rng.h"

#define IDS 300

static void compare_with_an_array(uint64_t seed)
{
    struct rng rng;
    struct id_map map = {0};
    bool is_present[IDS] = {0};
    rng_init(&rng, seed);
    uint32_t used = 1 + (uint32_t)rng_below(&rng, IDS);
    uint32_t stride = (uint32_t)rng_next(&rng) | 1; /* an odd factor keeps the ids apart */
    for (unsigned step = 0; step < 4 * IDS; step++) {
        uint32_t drawn = (uint32_t)rng_below(&rng, used), count = 0;
        if (is_present[drawn]) {
            id_map_remove(&map, drawn * stride);
        } else {
            CHECK(id_map_reserve(&map, &memory_system));
            id_map_insert(&map, drawn * stride, &is_present[drawn]);
        }
        is_present[drawn] = !is_present[drawn];
        for (uint32_t i = 0; i < used; i++) {
            CHECK(id_map_find(&map, i * stride) == (is_present[i] ? &is_present[i] : NULL));
            count += is_present[i];
        }
        CHECK(map.count == count);
    }
    id_map_deinit(&map, &memory_system);
}

int main(void)
{
    for (uint64_t seed = 1; seed <= 100; seed++) {
        compare_with_an_array(seed);
    }
    return 0;
}
