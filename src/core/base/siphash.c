/* SPDX-License-Identifier: MIT
 *
 * See siphash.h.
 */
#include "core/base/siphash.h"

static inline void mix(uint64_t v[4])
{
    v[0] += v[1];
    v[1] = rotate_left(v[1], 13) ^ v[0];
    v[0] = rotate_left(v[0], 32);
    v[2] += v[3];
    v[3] = rotate_left(v[3], 16) ^ v[2];
    v[0] += v[3];
    v[3] = rotate_left(v[3], 21) ^ v[0];
    v[2] += v[1];
    v[1] = rotate_left(v[1], 17) ^ v[2];
    v[2] = rotate_left(v[2], 32);
}

static inline void absorb(uint64_t v[4], uint64_t word)
{
    v[3] ^= word;
    mix(v);
    mix(v);
    v[0] ^= word;
}

static inline uint64_t squeeze(uint64_t v[4])
{
    mix(v);
    mix(v);
    mix(v);
    mix(v);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

static inline void start(uint64_t v[4], const struct siphash_key *key)
{
    v[0] = key->k[0] ^ 0x736f6d6570736575u;
    v[1] = key->k[1] ^ 0x646f72616e646f6du;
    v[2] = key->k[0] ^ 0x6c7967656e657261u;
    v[3] = key->k[1] ^ 0x7465646279746573u;
}

struct siphash_key siphash_key_of(const uint8_t bytes[16])
{
    return (struct siphash_key){{bytes_get_le64(bytes), bytes_get_le64(bytes + 8)}};
}

void siphash_begin(struct siphash *s, const struct siphash_key *key)
{
    *s = (struct siphash){0};
    start(s->v, key);
}

/* Fewer than eight bytes, the first lowest. */
static uint64_t load_some(const uint8_t *p, size_t size)
{
    uint64_t word = 0;
    for (size_t i = 0; i < size; i++) {
        word |= (uint64_t)p[i] << 8 * i;
    }
    return word;
}

/* Words of the input need not begin where words of the hash do: what is left of one goes in front of the next. */
void siphash_add(struct siphash *s, const void *data, size_t size)
{
    const uint8_t *at = data;
    unsigned shift = 8 * (s->size & 7);
    uint64_t v[4] = {s->v[0], s->v[1], s->v[2], s->v[3]}, tail = s->tail;
    s->size += size;
    for (; size >= 8; size -= 8, at += 8) {
        uint64_t word = bytes_get_le64(at);
        absorb(v, tail | word << shift);
        tail = shift == 0 ? 0 : word >> (64 - shift);
    }
    uint64_t rest = load_some(at, size);
    tail |= rest << shift;
    if (shift + 8 * size >= 64) {
        absorb(v, tail);
        tail = shift == 0 ? 0 : rest >> (64 - shift);
    }
    memcpy(s->v, v, sizeof v);
    s->tail = tail;
}

uint64_t siphash_end(struct siphash *s)
{
    absorb(s->v, s->tail | s->size << 56);
    s->v[2] ^= 0xff;
    return squeeze(s->v);
}

uint64_t siphash_of(const struct siphash_key *key, struct hearsay_bytes bytes)
{
    struct siphash s;
    siphash_begin(&s, key);
    siphash_add(&s, bytes.data, bytes.size);
    return siphash_end(&s);
}

struct digest siphash_of_four(const struct siphash_key *key, uint64_t a, uint64_t b, uint64_t c, uint64_t d)
{
    struct digest digest;
    uint64_t v[4];
    start(v, key);
    v[1] ^= 0xee;
    absorb(v, a);
    absorb(v, b);
    absorb(v, c);
    absorb(v, d);
    absorb(v, (uint64_t)32 << 56);
    v[2] ^= 0xee;
    digest.lo = squeeze(v);
    v[1] ^= 0xdd;
    digest.hi = squeeze(v);
    return digest;
}
