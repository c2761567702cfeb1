/* SPDX-License-Identifier: MIT
 *
 * Counters and gauges of the whole cluster, for a node with the option `store`. doc/counting.md is the guide.
 *
 * Each process changes only its own share of a name, in memory. The node writes the changed shares to the store once a second, or every
 * `store_interval_ms` if that is shorter, and before it leaves. A total is the sum of all shares.
 */
#ifndef HEARSAY_TOTALS_UV_H
#define HEARSAY_TOTALS_UV_H

#include <hearsay/hearsay_uv.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Longest name of a counter or gauge, in bytes. A name has no slash and no control character. */
#define HEARSAY_TOTAL_NAME_MAX 200
/* Most counters and gauges in which one process has a share at the same time. A counter with a time to live is among them only until its
 * last change is written. */
#define HEARSAY_TOTALS_MAX 1024

struct hearsay_total {
    int64_t total;
    int64_t least, most;                    /* of the shares; 0 if there is none */
    uint32_t shares;                        /* that are in the total */
    uint32_t damaged;                       /* entries that were skipped, because their values are no numbers */
    struct hearsay_bytes damaged_key;       /* of the first of them; valid until the node changes */
    enum hearsay_completeness completeness; /* shares may be missing unless it is HEARSAY_STORE_COMPLETE */
};

/* From any thread, until hearsay_uv_stop. Adds to this process's share of a counter; the amount may be negative. The share expires ttl_ms
 * after its last write. With 0, it keeps its present time to live, and a new share has none. It never waits for the node, so if the store
 * refuses a share, only later calls fail. The node keeps the counts that it has accepted, and writes them when it can. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_add(struct hearsay_uv *uv, const char *counter, int64_t amount, uint64_t ttl_ms);
/* From any thread, like hearsay_uv_add. Sets this member's share of a gauge, which counts until the member fails or leaves. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_set_gauge(struct hearsay_uv *uv, const char *gauge, int64_t value);
/* The same, but the share also ends ttl_ms after its write, unless it is set again. With 0, it has no time to live. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_set_gauge_with_ttl(struct hearsay_uv *uv, const char *gauge, int64_t value,
                                                                         uint64_t ttl_ms);
/* From any thread, like hearsay_uv_add. Removes this member's share of a gauge, if it has one. The other members keep theirs. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_delete_gauge(struct hearsay_uv *uv, const char *gauge);

/* On the node's thread. Sums up the shares of a counter, including the changes of this process that are not written yet. A name without
 * shares has the total 0. After HEARSAY_ERR_RANGE, *total is filled in, and has the largest or the smallest number as its total. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_read_counter(struct hearsay_uv *uv, const char *counter, struct hearsay_total *total);
/* The same for a gauge. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_read_gauge(struct hearsay_uv *uv, const char *gauge, struct hearsay_total *total);

/* From any thread. Explains an error of these calls. Use it instead of hearsay_last_error. */
HEARSAY_API const char *hearsay_totals_error(hearsay_err err);

#ifdef __cplusplus
}
#endif

#endif
