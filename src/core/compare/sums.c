/* SPDX-License-Identifier: MIT
 *
 * Keeps the sums of a program's rows up to date, and saves and loads them, so that neither a comparison nor a restart has to list all rows.
 * internals/repair-wire.md describes the saved form.
 */
#include "core/compare/sums.h"

#include "core/base/cursor.h"
#include "core/base/siphash.h"

/* The buckets are sized for this many rows if the program gives no estimate. Far too low a guess makes a comparison list many rows for each
 * bucket, and far too high a guess wastes memory. */
#define ROWS_EXPECTED 1000000

/* A bucket is meant for at least this many rows. Smaller buckets would need more memory, and larger ones would make the program list more
 * rows for each difference. */
#define BUCKET_ROWS_MIN 8

/* This caps the memory of the sums at 256 MiB, however many rows are expected. Saved sums with more buckets are refused, so a lower limit
 * could make existing ones unreadable. */
#define BUCKETS_MAX (UINT64_C(1) << 24)

#define SHIFT_MAX 60
#define SAVED_MAGIC UINT64_C(0x687373756d730001) /* "hssums" and the format */
#define SAVED_HEAD 25
#define SAVED_CELL 16
#define SAVED_CHECK 8

hearsay_err hearsay_hash(const uint8_t secret[16], const struct hearsay_bytes *fields, size_t count, uint64_t *hash)
{
    if (secret == NULL || hash == NULL || (fields == NULL && count > 0)) {
        return HEARSAY_ERR_NULL;
    }

    struct siphash_key key = siphash_key_of(secret);
    struct siphash state;
    siphash_begin(&state, &key);

    for (size_t i = 0; i < count; i++) {
        uint8_t size[8];
        if (fields[i].data == NULL && fields[i].size > 0) {
            return HEARSAY_ERR_NULL;
        }
        bytes_put_u64(size, fields[i].size);
        siphash_add(&state, size, sizeof size);
        if (fields[i].size > 0) {
            siphash_add(&state, fields[i].data, fields[i].size);
        }
    }

    *hash = siphash_end(&state);
    if (*hash == 0) {
        *hash = 1; /* 0 stands for "no row" */
    }
    return HEARSAY_OK;
}

/* The output function of splitmix64. It keeps weak fingerprints, such as version numbers, from cancelling each other in a sum. */
static uint64_t scramble(uint64_t x)
{
    x += 0x9e3779b97f4a7c15u;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
    x = (x ^ x >> 27) * 0x94d049bb133111ebu;
    return x ^ x >> 31;
}

struct row_sum sums_of_row(uint64_t position, uint64_t fingerprint)
{
    if (fingerprint == 0) {
        return (struct row_sum){0, 0};
    }
    return (struct row_sum){scramble(scramble(scramble(position) + fingerprint) ^ position), 1};
}

struct hearsay_range sums_bucket_range(const struct hearsay_sums *s, size_t bucket)
{
    uint64_t first = ((s->range.first >> s->shift) + bucket) << s->shift;
    return range_common(s->range, (struct hearsay_range){first, first + ((UINT64_C(1) << s->shift) - 1)});
}

void sums_add(struct hearsay_sums *s, size_t bucket, struct row_sum change)
{
    for (size_t i = bucket; i < s->count; i |= i + 1) {
        s->cells[i] = sums_plus(s->cells[i], change);
    }
}

static struct row_sum sum_before(const struct hearsay_sums *s, size_t bucket)
{
    struct row_sum sum = {0, 0};
    for (size_t i = bucket; i > 0; i &= i - 1) {
        sum = sums_plus(sum, s->cells[i - 1]);
    }
    return sum;
}

struct row_sum sums_around(const struct hearsay_sums *s, struct hearsay_range range)
{
    range = range_common(range, s->range);
    if (range_is_empty(range)) {
        return (struct row_sum){0, 0};
    }
    return sums_minus(sum_before(s, sums_bucket_of(s, range.last) + 1), sum_before(s, sums_bucket_of(s, range.first)));
}

static uint64_t last_bucket(struct hearsay_range range, unsigned shift)
{
    return (range.last >> shift) - (range.first >> shift);
}

static hearsay_err allocate_sums(struct hearsay_range range, unsigned shift, const struct hearsay_allocator *allocator,
                                 struct hearsay_sums **sums)
{
    const struct hearsay_allocator *memory = allocator == NULL || allocator->resize == NULL ? &memory_system : allocator;
    size_t count = (size_t)last_bucket(range, shift) + 1;
    struct hearsay_sums *s = memory_zeros(memory, sizeof *s + count * sizeof s->cells[0]);
    if (s == NULL) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    *s = (struct hearsay_sums){.memory = *memory, .range = range, .shift = shift, .count = count};
    *sums = s;
    return HEARSAY_OK;
}

hearsay_err hearsay_sums_create(struct hearsay_range range, uint64_t expected_rows, const struct hearsay_allocator *allocator,
                                struct hearsay_sums **sums)
{
    if (sums == NULL) {
        return HEARSAY_ERR_NULL;
    }
    if (range_is_empty(range)) {
        return HEARSAY_ERR_RANGE;
    }

    uint64_t most = (expected_rows == 0 ? ROWS_EXPECTED : expected_rows) / BUCKET_ROWS_MIN;
    unsigned shift = 0;
    while (shift < SHIFT_MAX && last_bucket(range, shift) >= (most < BUCKETS_MAX ? most : BUCKETS_MAX)) {
        shift += 4;
    }
    return allocate_sums(range, shift, allocator, sums);
}

void hearsay_sums_destroy(struct hearsay_sums *sums)
{
    if (sums != NULL) {
        struct hearsay_allocator memory = sums->memory;
        memory_free(&memory, sums);
    }
}

hearsay_err hearsay_sums_change(struct hearsay_sums *sums, uint64_t position, uint64_t before, uint64_t after)
{
    if (!range_has(sums->range, position)) {
        return HEARSAY_ERR_RANGE;
    }
    sums_add(sums, sums_bucket_of(sums, position), sums_minus(sums_of_row(position, after), sums_of_row(position, before)));
    return HEARSAY_OK;
}

uint64_t hearsay_sums_root(const struct hearsay_sums *sums)
{
    return sum_before(sums, sums->count).hash;
}

uint64_t hearsay_sums_rows(const struct hearsay_sums *sums)
{
    return sum_before(sums, sums->count).rows;
}

static uint64_t check_of_saved(const uint8_t *saved, size_t size)
{
    static const struct siphash_key zeros = {{0, 0}};
    return siphash_of(&zeros, bytes_of(saved, size - SAVED_CHECK));
}

hearsay_err hearsay_sums_save(const struct hearsay_sums *sums, void *data, size_t capacity, size_t *size)
{
    if (size == NULL || (data == NULL && capacity > 0)) {
        return HEARSAY_ERR_NULL;
    }

    *size = SAVED_HEAD + sums->count * SAVED_CELL + SAVED_CHECK;
    if (capacity < *size) {
        return HEARSAY_OK;
    }

    uint8_t *at = data;
    bytes_put_u64(at, SAVED_MAGIC);
    bytes_put_u64(at + 8, sums->range.first);
    bytes_put_u64(at + 16, sums->range.last);
    at[24] = (uint8_t)sums->shift;
    at += SAVED_HEAD;

    for (size_t i = 0; i < sums->count; i++, at += SAVED_CELL) {
        bytes_put_u64(at, sums->cells[i].hash);
        bytes_put_u64(at + 8, sums->cells[i].rows);
    }
    bytes_put_u64(at, check_of_saved(data, *size));
    return HEARSAY_OK;
}

hearsay_err hearsay_sums_load(const void *data, size_t size, const struct hearsay_allocator *allocator, struct hearsay_sums **sums)
{
    if (sums == NULL || (data == NULL && size > 0)) {
        return HEARSAY_ERR_NULL;
    }

    struct reader r = reader_of(bytes_of(data, size));
    struct hearsay_range range;
    uint64_t magic = reader_u64(&r);
    range.first = reader_u64(&r);
    range.last = reader_u64(&r);
    unsigned shift = reader_u8(&r);

    bool is_head_valid = magic == SAVED_MAGIC && !range_is_empty(range) && shift <= SHIFT_MAX && shift % 4 == 0;
    if (!is_head_valid || last_bucket(range, shift) >= BUCKETS_MAX) {
        return HEARSAY_ERR_MALFORMED;
    }
    bool is_complete = reader_left(&r) == (last_bucket(range, shift) + 1) * SAVED_CELL + SAVED_CHECK;
    if (!is_complete || bytes_get_u64(r.end - SAVED_CHECK) != check_of_saved(data, size)) {
        return HEARSAY_ERR_MALFORMED;
    }

    hearsay_err err = allocate_sums(range, shift, allocator, sums);
    for (size_t i = 0; err == HEARSAY_OK && i < (*sums)->count; i++) {
        (*sums)->cells[i].hash = reader_u64(&r);
        (*sums)->cells[i].rows = reader_u64(&r);
    }
    return err;
}
