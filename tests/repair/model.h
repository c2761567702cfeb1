/* SPDX-License-Identifier: MIT
 *
 * A program's table in memory, for tests, fuzzing and benchmarks. Keys are numbers. A row is its version: twice the moment of its write,
 * plus 1 for a tombstone, and 0 for no row. The version is also the fingerprint, and the greater version wins.
 */
#ifndef HEARSAY_TESTS_REPAIR_MODEL_H
#define HEARSAY_TESTS_REPAIR_MODEL_H

#include <hearsay/sets.h>

#define MODEL_EVERYWHERE ((struct hearsay_range){0, UINT64_MAX})

struct model {
    size_t keys;
    uint64_t *positions; /* by key, rising */
    uint64_t *versions;
    size_t padding; /* bytes of content besides key and version */
    uint64_t settled, listed;
    void (*on_change)(void *user, uint64_t position, uint64_t before, uint64_t after, uint64_t moment); /* may be NULL */
    void *user;
    struct hearsay_row *rows; /* the last answer */
    uint8_t *contents;
};

/* Models with the same seed and mask have the same positions. Only the bits of the mask are set in them. */
void model_init(struct model *m, size_t keys, uint64_t seed, uint64_t mask);
void model_deinit(struct model *m);
void model_write(struct model *m, size_t key, uint64_t version);
/* Carries out a request. Returns the number of rows in m->rows. */
size_t model_answer(struct model *m, const struct hearsay_set_request *request);
/* How many keys in the range have different versions. */
size_t model_differences(const struct model *a, const struct model *b, struct hearsay_range range);
struct hearsay_sums *model_sums(const struct model *m, struct hearsay_range range, uint64_t expected_rows,
                                const struct hearsay_allocator *allocator);

#endif
