/* SPDX-License-Identifier: MIT
 *
 * What a next life must know besides entries: up to which epoch others had what we had, and the purge line. Without it, two that were both
 * started anew while they were apart for longer than anybody waits could not tell what was deleted meanwhile from what is news. It goes to the
 * disk with the next batch, or in one without entries: at once when tombstones went or a value came late, and some seconds after somebody was
 * found to have the newest entry. An idle cluster writes nothing. When this node came with nothing is a row like the others, of itself: started
 * anew before it was filled, it has a store, and still lacks what it never had. The newest note that it has forgotten is a row too. Which
 * entries a batch has is batches.h's business.
 */
#ifndef HEARSAY_STORE_SYNC_POINTS_H
#define HEARSAY_STORE_SYNC_POINTS_H

#include "core/turn/turn.h"
#include "core/store/clock/hlc.h"
#include "core/store/deletes/tombstones.h"

#include <hearsay/store.h>

#define SYNC_POINTS_FORGOTTEN UINT64_MAX /* the member of the row whose epoch is later than every forgotten note */
#define SYNC_POINTS_NEVER_SERVED 0       /* the seen_ms of our own row until the store has been ready, so that a restart ends no wait */

struct sync_points {
    struct hearsay_meeting *list; /* of the batch that is out */
    uint32_t count, capacity;
    bool has_purged;              /* that tells that tombstones went */
    struct hearsay_meeting birth; /* when we came with nothing … */
    bool has_birth, tells_birth;  /* … which the disk does not know yet; which the batch that is out tells */
    bool is_birth_due;            /* it must not wait for an entry */
    uint32_t forgotten_kept;      /* the epoch of that row on the disk */
    uint64_t displaced_kept;      /* its seen_ms: a millisecond after the newest displaced note. Releases up to 0.7.0 write 0 */
    uint32_t long_gone;           /* loaded rows of members that were away for longer than `forget_after` */
    uint64_t *surplus;            /* members whose rows were not loaded, and are to be deleted */
    uint32_t surplus_count, surplus_capacity, surplus_out;
    uint64_t rest_until;          /* host time: meetings are written some seconds apart … */
    uint64_t failed_until;        /* … and a disk that fails is not asked again at once */
};

/* We came with nothing. */
void sync_points_on_birth(struct sync_points *m, uint64_t self, uint32_t epoch, uint64_t wall_ms);
/* Writes that row again, and at once. */
void sync_points_on_served(struct sync_points *m, uint64_t self, uint32_t epoch, uint64_t wall_ms);
void sync_points_deinit(struct sync_points *m, const struct hearsay_allocator *memory);
/* Is there something that must not wait for an entry to be written? */
bool sync_points_are_due(const struct sync_points *m, const struct tombstones *t, uint64_t host_now);
/* A batch starts: adds what is new. Without memory some wait for the next. */
void sync_points_start(struct sync_points *m, struct tombstones *t, const struct hlc *h, struct turn *turn, uint64_t forgotten_hlc,
                       uint64_t displaced_hlc, struct hearsay_persist *persist);
/* The batch is on disk, or is not. */
void sync_points_end(struct sync_points *m, struct tombstones *t, uint64_t host_now, bool is_ok);
/* The disk fails although no batch is out. A batch becomes due, which shows when it works again. */
void sync_points_on_lost_disk(struct sync_points *m, uint64_t host_now);
/* Rows beyond the limits of tombstones.h are deleted instead, so the newest should come first. */
hearsay_err sync_points_load(struct sync_points *m, struct tombstones *t, const struct hlc *h, const struct turn *turn,
                             const struct hearsay_meeting *meeting);

#endif
