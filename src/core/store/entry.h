/* SPDX-License-Identifier: MIT
 *
 * One entry of the shared store, packed into one allocation: head, expiry if it has one, key, value. Its digest is what the Merkle tree
 * sums: SipHash-2-4-128 over the keyed hash of the key, the version and a keyed hash of everything else (key, value, expiry, tombstone or
 * not), so that whoever does not know the cluster's secret can neither fill one leaf nor make two sums equal.
 *
 * The moment of an entry is the moment from which it counts in its present form: its version's, or that of its expiry once it has expired.
 */
#ifndef HEARSAY_STORE_ENTRY_H
#define HEARSAY_STORE_ENTRY_H

#include "core/base/memory.h"
#include "core/base/siphash.h"
#include <hearsay/store.h>

struct entry_keys {
    struct siphash_key place, value, digest;
};

enum entry_flags {
    ENTRY_TOMBSTONE = 1,
    ENTRY_EXPIRES = 2 /* with either: eight bytes of the moment (0 = none) and four of its place in a heap come before the key */
};

struct entry {
    uint64_t hlc, origin;
    struct digest digest; /* what the tree sums */
    uint32_t value_size;
    uint32_t journal; /* of merkle.c: number of its newest record + 1, 0 = settled */
    uint16_t key_size;
    uint8_t flags;
    uint8_t data[];
};

#define ENTRY_EXPIRY_SIZE 12

static inline size_t entry_key_offset(const struct entry *e)
{
    return e->flags != 0 ? ENTRY_EXPIRY_SIZE : 0;
}

void entry_keys_init(struct entry_keys *keys, const uint8_t secret[16]);

/* The place of a key in index and tree. */
static inline uint64_t entry_place(const struct entry_keys *keys, struct hearsay_bytes key)
{
    return siphash_of(&keys->place, key);
}

/* Packs an entry; place is its key's. NULL when memory is out. */
struct entry *entry_create(const struct hearsay_allocator *memory, const struct entry_keys *keys, uint64_t place,
                           const struct hearsay_entry *from);
/* Bytes of the allocation. */
static inline size_t entry_size(const struct entry *e)
{
    return offsetof(struct entry, data) + entry_key_offset(e) + e->key_size + e->value_size;
}

/* Borrows. */
struct hearsay_entry entry_view(const struct entry *e);
static inline struct hearsay_bytes entry_key(const struct entry *e)
{
    return (struct hearsay_bytes){e->data + entry_key_offset(e), e->key_size};
}

/* 0 = never */
static inline uint64_t entry_expires(const struct entry *e)
{
    return e->flags != 0 ? bytes_get_u64(e->data) : 0;
}

uint32_t entry_heap_place(const struct entry *e);
void entry_set_heap_place(struct entry *e, uint32_t place);
static inline bool entry_is_live(const struct entry *e)
{
    return (e->flags & ENTRY_TOMBSTONE) == 0;
}

/* The form that a version has after expiry? */
static inline bool entry_is_expired_form(const struct entry *e)
{
    return (e->flags & (ENTRY_EXPIRES | ENTRY_TOMBSTONE)) == (ENTRY_EXPIRES | ENTRY_TOMBSTONE);
}

static inline uint64_t entry_moment(const struct entry *e)
{
    return entry_is_expired_form(e) ? bytes_get_u64(e->data) : e->hlc;
}

/* When something becomes of it: a live one expires, a tombstone may be purged. */
static inline uint64_t entry_due(const struct entry *e)
{
    return entry_is_live(e) ? entry_expires(e) : entry_moment(e);
}

/* Packs the tombstone that a live entry becomes when it expires. NULL when memory is out. */
struct entry *entry_create_expired(const struct hearsay_allocator *memory, const struct entry_keys *keys, uint64_t place,
                                   const struct entry *e);

/* Eight bytes that name an entry in packets: half its place, half its digest. */
static inline uint64_t entry_id(uint64_t place, struct digest digest)
{
    return (place & 0xffffffff00000000u) | (digest.lo & 0xffffffffu);
}

/* < 0, 0, > 0: which version is newer? */
static inline int entry_compare_versions(uint64_t hlc_a, uint64_t origin_a, uint64_t hlc_b, uint64_t origin_b)
{
    return hlc_a != hlc_b ? (hlc_a > hlc_b) - (hlc_a < hlc_b) : (origin_a > origin_b) - (origin_a < origin_b);
}

/* Which of two entries of one key wins? The newer version. Two values of one version are corruption; of these the one that ends first wins,
 * since its tombstone would win later, then a tombstone, then the larger digest: so the order of arrival never matters. 0: they are the same. */
int entry_compare(const struct entry *a, const struct entry *b);
/* Two values of one version? */
bool entry_is_conflict(const struct entry *a, const struct entry *b);

#endif
