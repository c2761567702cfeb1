/* SPDX-License-Identifier: MIT
 *
 * This process's shares of counters and gauges, in memory. Any thread may change one. Only the node's thread removes one, and it never
 * holds the lock while it calls the node, so a change does not wait for the node.
 */
#ifndef HEARSAY_DRIVER_TOTALS_SHARES_H
#define HEARSAY_DRIVER_TOTALS_SHARES_H

#include <hearsay/totals_uv.h>

#include <pthread.h>
#include <stdatomic.h>

enum total_kind { TOTAL_COUNTER, TOTAL_GAUGE };

struct total_change {
    enum total_kind kind;
    struct hearsay_bytes name;
    int64_t number;  /* what to add to a counter, or the value of a gauge */
    uint64_t ttl_ms; /* with 0, a counter keeps its time to live, and a gauge has none */
    bool is_delete;
};

struct share {
    enum total_kind kind;
    struct hearsay_bytes name;

    /* Under the lock: */
    int64_t value;
    uint64_t ttl_ms;
    bool is_changed;               /* since its last write began */
    bool is_renewed;               /* the program has made one of those changes */
    bool is_deleted;               /* it no longer counts, and stays only until its entry is gone */
    bool is_pending;               /* it is changed, or its write is under way */
    bool has_place;                /* it counts towards HEARSAY_TOTALS_MAX */
    hearsay_err refusal;           /* of its last write; it takes no changes meanwhile */
    struct share *next, *previous; /* among the pending */

    /* Only for the node's thread: */
    int64_t stored;   /* how much of its value is in its entry */
    int64_t writing;  /* the same, once the write with this ticket has ended */
    uint32_t ticket;  /* 0 = no write is under way */
    uint64_t version; /* of the last entry that it has written or followed */
    uint64_t written_at, renewed_at;

    uint8_t name_bytes[];
};

struct shares {
    bool (*wake)(void *host); /* makes the node's thread look at is_due; false if memory is out */
    void *host;
    atomic_bool is_due; /* something waits to be written */

    pthread_mutex_t lock; /* guards what follows */
    hearsay_err closed;   /* HEARSAY_OK, or why no share may change */
    hearsay_err refusal;  /* the last that a share has got. No share is added while `refused` have one */
    uint32_t places, refused;
    void *tree;            /* of tsearch, with all shares */
    struct share *pending; /* other threads add only to the front of this list */
};

void shares_deinit(struct shares *s);
bool shares_is_name(struct hearsay_bytes name);
/* From any thread. After an error nothing has changed. */
[[nodiscard]] hearsay_err shares_change(struct shares *s, const struct total_change *change);

/* ---- under the lock ---- */

struct share *shares_find(struct shares *s, enum total_kind kind, struct hearsay_bytes name);
/* Adds an unchanged share with the value 0. Returns nullptr if memory is out. */
struct share *shares_insert(struct shares *s, enum total_kind kind, struct hearsay_bytes name, uint64_t ttl_ms);
void shares_remove(struct shares *s, struct share *share);
void shares_set_pending(struct shares *s, struct share *share, bool is_pending);
/* Has the share written again. It does not wake the node's thread. */
void shares_mark_changed(struct shares *s, struct share *share);
/* Drops the share's value and time to live, and has its entry deleted. */
void shares_mark_deleted(struct shares *s, struct share *share);
void shares_set_refusal(struct shares *s, struct share *share, hearsay_err refusal);
/* Returns the first share if previous is nullptr, and nullptr after the last. */
struct share *shares_next(struct shares *s, const struct share *previous);

#endif
