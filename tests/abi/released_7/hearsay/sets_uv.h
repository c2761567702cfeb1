/* SPDX-License-Identifier: MIT
 *
 * Replicated sets (sets.h) on the libuv driver. examples/table.c keeps a table of an SQLite database equal with them.
 *
 * Callbacks run on the loop's thread, and never inside another call. The program answers each request with hearsay_uv_set_add for each row,
 * and then with hearsay_uv_set_done. It may do so at once, or later and from another thread. The set's next request waits for that.
 */
#ifndef HEARSAY_SETS_UV_H
#define HEARSAY_SETS_UV_H

#include <hearsay/hearsay_uv.h>
#include <hearsay/sets.h>

#ifdef __cplusplus
extern "C" {
#endif

struct hearsay_uv_set;

/* The request is valid until hearsay_uv_set_done. */
typedef void (*hearsay_uv_set_handler)(struct hearsay_uv_set *set, const struct hearsay_set_request *request, void *user);

struct hearsay_uv_set_callbacks {
    hearsay_uv_set_handler list, read, merge;
    hearsay_uv_set_handler settled; /* may be NULL; it needs the option replicas */
    /* May be NULL. The last callback: the set is freed when it returns, so other threads must be done with it. `saved` has the sums for the
     * next hearsay_uv_set_open, or is empty if they were not ready. */
    void (*closed)(struct hearsay_bytes saved, void *user);
    void *user;
};

/* ---- on the loop's thread ---- */

/* As hearsay_set_open. The callbacks answer the requests of the set. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_set_open(struct hearsay_uv *uv, const struct hearsay_set_options *options,
                                                               const struct hearsay_uv_set_callbacks *callbacks,
                                                               struct hearsay_uv_set **set);
/* Closes the set as soon as the program has answered its request. hearsay_uv_stop does this for all sets. */
HEARSAY_API void hearsay_uv_set_close(struct hearsay_uv_set *set);
/* As hearsay_set_stats. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_set_stats(struct hearsay_uv_set *set, struct hearsay_set_stats *stats);

/* ---- from any thread ---- */

/* As hearsay_set_moment. Each call returns a newer moment. */
HEARSAY_API uint64_t hearsay_uv_set_moment(struct hearsay_uv_set *set);
/* As hearsay_set_change. If 65,536 changes wait for the loop, further ones cause a rescan of their range. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_set_change(struct hearsay_uv_set *set, uint64_t position, uint64_t before,
                                                                 uint64_t after, uint64_t moment);
/* As hearsay_set_rescan. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_set_rescan(struct hearsay_uv_set *set, struct hearsay_range range);
/* Copies a row into the answer. Rows come in rising order of position. After an error the row is left out, and the answer counts as
 * failed. */
HEARSAY_API hearsay_err hearsay_uv_set_add(struct hearsay_uv_set *set, const struct hearsay_row *row);
/* Ends the answer; see hearsay_set_answer. Returns the first error of hearsay_uv_set_add, or HEARSAY_ERR_NOT_ASKED. */
HEARSAY_API hearsay_err hearsay_uv_set_done(struct hearsay_uv_set *set, bool is_ok);

#ifdef __cplusplus
}
#endif
#endif
