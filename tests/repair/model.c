/* SPDX-License-Identifier: MIT
 *
 * See model.h.
 */
#include "model.h"

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/rng.h"

#include <stdlib.h>

#define CONTENT 16

static int by_number(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) - (*(const uint64_t *)a < *(const uint64_t *)b);
}

void model_init(struct model *m, size_t keys, uint64_t seed, uint64_t mask)
{
    struct rng rng;
    rng_init(&rng, seed);
    *m = (struct model){keys, calloc(keys + 1, 8), calloc(keys + 1, 8), .rows = calloc(keys + 1, sizeof *m->rows)};
    CHECK(m->positions != NULL && m->versions != NULL && m->rows != NULL);
    for (size_t key = 0; key < keys; key++) {
        m->positions[key] = rng_next(&rng) & mask;
    }
    qsort(m->positions, keys, sizeof *m->positions, by_number);
}

void model_deinit(struct model *m)
{
    free(m->positions);
    free(m->versions);
    free(m->rows);
    free(m->contents);
    *m = (struct model){0};
}

void model_write(struct model *m, size_t key, uint64_t version)
{
    uint64_t before = m->versions[key];
    m->versions[key] = version;
    if (m->on_change != NULL) {
        m->on_change(m->user, m->positions[key], before, version, version / 2);
    }
}

static size_t first_key_from(const struct model *m, uint64_t position)
{
    size_t low = 0, high = m->keys;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (m->positions[middle] < position) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static size_t list(struct model *m, struct hearsay_range range, size_t limit)
{
    size_t count = 0;
    for (size_t key = first_key_from(m, range.first); key < m->keys && m->positions[key] <= range.last && count < limit; key++) {
        m->rows[count] = (struct hearsay_row){.position = m->positions[key], .fingerprint = m->versions[key]};
        count += m->versions[key] != 0;
    }
    m->listed += count;
    return count;
}

static size_t read_rows(struct model *m, const uint64_t *positions, size_t wanted)
{
    size_t count = 0;
    m->contents = m->contents != NULL ? m->contents : calloc(1, m->keys * CONTENT + m->padding); /* a row's padding is the next rows */
    for (size_t i = 0; i < wanted; i++) {
        CHECK(i == 0 || positions[i] > positions[i - 1]);
        for (size_t key = first_key_from(m, positions[i]); key < m->keys && m->positions[key] == positions[i]; key++) {
            uint8_t *content = m->contents + key * CONTENT;
            bytes_put_u64(content, key);
            bytes_put_u64(content + 8, m->versions[key]);
            m->rows[count] = (struct hearsay_row){.position = positions[i], .content = {content, CONTENT + m->padding}};
            count += m->versions[key] != 0;
        }
    }
    return count;
}

static bool is_forgotten(const struct model *m, uint64_t version)
{
    return version % 2 == 1 && version / 2 <= m->settled;
}

static void merge(struct model *m, const struct hearsay_row *row)
{
    uint64_t key = row->content.size == CONTENT + m->padding ? bytes_get_u64(row->content.data) : m->keys;
    if (key < m->keys && m->positions[key] == row->position) {
        uint64_t version = bytes_get_u64(row->content.data + 8);
        if (version > m->versions[key] && (m->versions[key] != 0 || !is_forgotten(m, version))) {
            model_write(m, key, version);
        }
    }
}

size_t model_answer(struct model *m, const struct hearsay_set_request *request)
{
    switch (request->type) {
    case HEARSAY_SET_LIST:
        return list(m, request->range, request->count);
    case HEARSAY_SET_READ:
        return read_rows(m, request->positions, request->count);
    case HEARSAY_SET_MERGE:
        for (size_t i = 0; i < request->count; i++) {
            merge(m, &request->rows[i]);
        }
        break;
    case HEARSAY_SET_SETTLED:
        m->settled = request->moment;
        for (size_t key = 0; key < m->keys; key++) {
            if (is_forgotten(m, m->versions[key])) {
                model_write(m, key, 0);
            }
        }
    }
    return 0;
}

size_t model_differences(const struct model *a, const struct model *b, struct hearsay_range range)
{
    size_t count = 0;
    for (size_t key = first_key_from(a, range.first); key < a->keys && a->positions[key] <= range.last; key++) {
        count += a->versions[key] != b->versions[key];
    }
    return count;
}

struct hearsay_sums *model_sums(const struct model *m, struct hearsay_range range, uint64_t expected_rows,
                                const struct hearsay_allocator *allocator)
{
    struct hearsay_sums *sums;
    CHECK(hearsay_sums_create(range, expected_rows, allocator, &sums) == HEARSAY_OK);
    for (size_t key = first_key_from(m, range.first); key < m->keys && m->positions[key] <= range.last; key++) {
        CHECK(hearsay_sums_change(sums, m->positions[key], 0, m->versions[key]) == HEARSAY_OK);
    }
    return sums;
}
