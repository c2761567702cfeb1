/* SPDX-License-Identifier: MIT
 *
 * See rng.h.
 */
#include "core/base/rng.h"
#include "core/base/bytes.h"

void rng_init(struct rng *rng, uint64_t seed)
{
    for (int i = 0; i < 4; i++) {
        seed += 0x9e3779b97f4a7c15u;
        uint64_t z = seed;
        z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
        z = (z ^ z >> 27) * 0x94d049bb133111ebu;
        rng->s[i] = z ^ z >> 31;
    }
}

static inline uint64_t next_of_xoshiro(struct rng *rng)
{
    uint64_t *s = rng->s;
    uint64_t result = rotate_left(s[1] * 5, 7) * 9;
    uint64_t t = s[1] << 17;
    s[2] ^= s[0];
    s[3] ^= s[1];
    s[1] ^= s[2];
    s[0] ^= s[3];
    s[2] ^= t;
    s[3] = rotate_left(s[3], 45);
    return result;
}

uint64_t rng_next(struct rng *rng)
{
    return next_of_xoshiro(rng);
}

void rng_skip(struct rng *rng, uint64_t count)
{
    struct rng copy = *rng; /* stays in registers */
    while (count-- > 0) {
        (void)next_of_xoshiro(&copy);
    }
    *rng = copy;
}

uint64_t rng_below(struct rng *rng, uint64_t bound)
{
    if (bound < 2) {
        return 0;
    }
    uint64_t x;
    do { /* the highest values would favour small results; the first test saves a division */
        x = rng_next(rng);
    } while (x > UINT64_MAX - bound && x >= UINT64_MAX - UINT64_MAX % bound);
    return x % bound;
}

double rng_unit(struct rng *rng)
{
    return (double)(rng_next(rng) >> 11) * 0x1.0p-53;
}
