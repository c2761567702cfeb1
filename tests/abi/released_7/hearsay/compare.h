/* SPDX-License-Identifier: MIT
 *
 * Finds the rows in which two copies of a program's data differ, over any reliable connection. It needs no node, socket or clock.
 * doc/repair.md is the guide, and sets.h builds replicated sets on it.
 *
 * The program gives each row a position, usually a hash of its key, and a fingerprint, which is a hash of key, version and content.
 * hearsay keeps sums for buckets of positions, and asks the program to list the rows of buckets that differ. Rows may share a position.
 *
 * Only one thread at a time may use a hearsay_sums and its comparisons.
 */
#ifndef HEARSAY_COMPARE_H
#define HEARSAY_COMPARE_H

#include <hearsay/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The positions from first to last, both included. {0, UINT64_MAX} has all. */
struct hearsay_range {
    uint64_t first, last;
};

struct hearsay_row {
    uint64_t position;
    uint64_t fingerprint;         /* in listings; never 0 */
    struct hearsay_bytes content; /* when a set reads or merges: the whole row with its key, in the program's own format */
};

/* A keyed hash of several fields (SipHash-2-4), for positions and fingerprints. It is never 0, and it is the same on every machine and in
 * every release. All replicas need the same secret. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_hash(const uint8_t secret[16], const struct hearsay_bytes *fields, size_t count,
                                                        uint64_t *hash);

/* ---- sums ---- */

struct hearsay_sums;

/* Creates the sums of an empty range. They take at most 2 bytes per expected row (0 = a million rows), and work with any number of rows.
 * allocator may be NULL. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_sums_create(struct hearsay_range range, uint64_t expected_rows,
                                                               const struct hearsay_allocator *allocator, struct hearsay_sums **sums);
/* Takes NULL. Their comparisons can only be destroyed afterwards. */
HEARSAY_API void hearsay_sums_destroy(struct hearsay_sums *sums);
/* Reports the fingerprints of a row before and after a change; 0 = no row. Rows may change during a comparison. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_sums_change(struct hearsay_sums *sums, uint64_t position, uint64_t before,
                                                               uint64_t after);
/* Equal rows give equal roots, whatever the range, expected_rows and the order of the changes. */
HEARSAY_API uint64_t hearsay_sums_root(const struct hearsay_sums *sums);
/* Returns the number of rows in the sums. */
HEARSAY_API uint64_t hearsay_sums_rows(const struct hearsay_sums *sums);
/* Sets *size to the size of the saved sums, and writes them if capacity is at least that. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_sums_save(const struct hearsay_sums *sums, void *data, size_t capacity, size_t *size);
/* Creates sums from saved ones. Damage gives HEARSAY_ERR_MALFORMED. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_sums_load(const void *data, size_t size, const struct hearsay_allocator *allocator,
                                                             struct hearsay_sums **sums);

/* ---- a comparison ---- */

struct hearsay_comparison;

enum hearsay_difference_type { HEARSAY_ONLY_HERE = 1, HEARSAY_ONLY_THERE = 2, HEARSAY_UNEQUAL = 3 };

struct hearsay_difference {
    uint64_t position;
    enum hearsay_difference_type type;
};

enum hearsay_step_type {
    HEARSAY_STEP_SEND = 0,    /* send `bytes` to the other side */
    HEARSAY_STEP_RECEIVE = 1, /* call hearsay_comparison_receive; at least `count` more bytes will come */
    HEARSAY_STEP_LIST = 2,    /* call hearsay_comparison_list with the first `count` rows of `range`, or all if it has fewer */
    HEARSAY_STEP_FOUND = 3,   /* here are `count` `differences`; each side learns each difference once */
    HEARSAY_STEP_DONE = 4
};

/* Its pointers are valid until the next call with the same comparison. */
struct hearsay_step {
    enum hearsay_step_type type;
    struct hearsay_bytes bytes;
    struct hearsay_range range;
    const struct hearsay_difference *differences;
    size_t count;
};

/* Compares the positions that lie in the ranges and sums of both sides. Exactly one side is the first. It chooses a new random salt for
 * each comparison; the salt of the other side is ignored. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_comparison_create(const struct hearsay_sums *sums, struct hearsay_range range,
                                                                     bool is_first, uint32_t salt, struct hearsay_comparison **comparison);
/* Takes NULL. */
HEARSAY_API void hearsay_comparison_destroy(struct hearsay_comparison *comparison);
/* Says what to do next. RECEIVE and LIST repeat until they are answered. HEARSAY_ERR_MALFORMED and HEARSAY_ERR_NO_MEMORY end the
 * comparison. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_comparison_next(struct hearsay_comparison *comparison, struct hearsay_step *step);
/* Takes bytes from the other side, in pieces of any size. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_comparison_receive(struct hearsay_comparison *comparison, const void *data, size_t size);
/* Takes positions and fingerprints, in rising order of position. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_comparison_list(struct hearsay_comparison *comparison, const struct hearsay_row *rows,
                                                                   size_t count);

#ifdef __cplusplus
}
#endif
#endif
