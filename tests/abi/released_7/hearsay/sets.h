/* SPDX-License-Identifier: MIT
 *
 * Replicated sets keep a program's own rows equal on all members that hold them. Members gossip the roots of a named set, compare where the
 * roots differ (compare.h), and copy the rows that differ. doc/repair.md is the guide; sets_uv.h has the same for the libuv driver.
 *
 * The rows stay with the program, so the node makes requests. After each input the host takes them with hearsay_set_next_request, as it
 * takes outputs. It answers at any later time. A set has one request at a time.
 *
 * Two events report trouble. Each repeats at most every 20 s while its cause lasts, and has the set in `name`.
 * - HEARSAY_SET_ROW_FAILED: the program of the member `from` failed for the row at the position `change`. `text` is "list", "read" or
 *   "merge". `member.name` is the peer of the comparison, or NULL outside of one. Both sides of a comparison get the event.
 * - HEARSAY_SET_SLOW: the set has waited for more than 5 s for the member `from`, which may be this node.
 */
#ifndef HEARSAY_SETS_H
#define HEARSAY_SETS_H

#include <hearsay/compare.h>

#ifdef __cplusplus
extern "C" {
#endif

struct hearsay_node;

#define HEARSAY_CAN_SETS 0x80000u  /* an ability: the member has opened a set */
#define HEARSAY_SETS_MAX 256       /* open on one node */
#define HEARSAY_REPLICAS_MAX 1024  /* that a set keeps track of */
#define HEARSAY_ROW_MAX (1u << 20) /* bytes of content */

/* Only name and range are required. */
struct hearsay_set_options {
    const char *name;
    struct hearsay_range range; /* a node may open a name several times, with ranges that do not overlap */
    struct hearsay_bytes saved; /* from hearsay_set_save, if no row has changed since. Without it the set lists all rows first */
    uint64_t expected_rows;     /* as for hearsay_sums_create; saved sums keep their size */
    uint64_t rescan_ms;         /* all rows are listed again within this time, to find damage; 0 = a week, UINT64_MAX = never */
    uint32_t interval_ms;       /* between rounds of gossip; 0 = 1000 */
    uint32_t delay_ms;          /* a younger change starts no comparison, because it may still be on its way; 0 = 1000 */
    uint32_t replicas;          /* how many members hold each position, this one included; 0 = unknown, and nothing ever settles */
};

enum hearsay_set_request_type {
    /* Answer with position and fingerprint of the first `count` rows of `range`, or of all if it has fewer. */
    HEARSAY_SET_LIST = 0,
    /* Answer with position and content of all rows at the `count` `positions`. */
    HEARSAY_SET_READ = 1,
    /* Merge `count` `rows` of a peer into your own, report the changes, and answer when they are durable. */
    HEARSAY_SET_MERGE = 2,
    /* All replicas have all changes up to `moment`. Forget the tombstones up to it, report the changes, and answer. */
    HEARSAY_SET_SETTLED = 3
};

/* Its pointers are valid until it is answered or its set is closed. */
struct hearsay_set_request {
    uint32_t set;
    enum hearsay_set_request_type type;
    struct hearsay_range range;
    const uint64_t *positions; /* in rising order */
    const struct hearsay_row *rows;
    size_t count;
    uint64_t moment;
};

struct hearsay_set_stats {
    uint64_t rows, root;         /* as the sums have them */
    uint64_t settled;            /* the newest settled moment; 0 = none yet */
    uint64_t peers, peers_equal; /* other replicas that are known, and those whose last root was equal to ours */
    uint64_t comparisons;        /* that came to their end */
    uint64_t comparisons_broken; /* that began and did not */
    uint64_t differences;        /* positions that they found */
    uint64_t rows_in, rows_out;  /* rows given to merge, and rows sent */
    uint64_t bytes_out;          /* sent in comparisons, without the rows */
    uint64_t buckets_corrected;  /* whose sums did not match a listing */
    uint64_t requests_failed;    /* answered with is_ok false */
    bool is_ready;               /* the sums are built, and no hearsay_set_rescan is under way */
};

/* Opens a set. It needs the wall clock (hearsay_set_wall_clock). *set is never 0. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_open(struct hearsay_node *node, uint64_t now,
                                                            const struct hearsay_set_options *options, uint32_t *set);
/* Closes the set. Its request needs no answer any more. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_close(struct hearsay_node *node, uint64_t now, uint32_t set);

/* A moment for a new write: milliseconds since 1970 in the upper 48 bits, and a counter. It is newer than all moments that were reported
 * or heard, except those that were more than store_drift_max_ms ahead. */
HEARSAY_API uint64_t hearsay_set_moment(const struct hearsay_node *node, uint64_t now);
/* Reports a change once listings show it: the fingerprints before and after (0 = no row), and the moment at which the row's author wrote
 * it (0 = long ago). It causes no output. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_change(struct hearsay_node *node, uint64_t now, uint32_t set, uint64_t position,
                                                              uint64_t before, uint64_t after, uint64_t moment);
/* Lists a range again, after changes that were not reported. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_rescan(struct hearsay_node *node, uint64_t now, uint32_t set,
                                                              struct hearsay_range range);

/* Hands out each request once. False when there is none. */
HEARSAY_API bool hearsay_set_next_request(struct hearsay_node *node, struct hearsay_set_request *request);
/* Answers the set's request. Rows are in rising order of position, and are copied. With is_ok false the set asks again in smaller parts,
 * until it finds the bad row. It tries that row again later, and nothing settles meanwhile. After an error the request still waits for its
 * answer. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_answer(struct hearsay_node *node, uint64_t now, uint32_t set,
                                                              const struct hearsay_row *rows, size_t count, bool is_ok);

/* Reads the state and the counters of a set. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_stats(const struct hearsay_node *node, uint32_t set,
                                                             struct hearsay_set_stats *stats);
/* As hearsay_sums_save. HEARSAY_ERR_BUSY until the set is ready, and while a row cannot be listed. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_set_save(const struct hearsay_node *node, uint32_t set, void *data, size_t capacity,
                                                            size_t *size);

#ifdef __cplusplus
}
#endif
#endif
