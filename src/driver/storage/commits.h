/* SPDX-License-Identifier: MIT
 *
 * Batches of entries on their way to the disk: while one transaction is written on a worker thread, whatever comes meanwhile is collected
 * for the next, so the loop never waits for the disk and a slow disk makes transactions larger, not more. It knows no node; all calls come
 * from the loop's thread.
 */
#ifndef HEARSAY_DRIVER_COMMITS_H
#define HEARSAY_DRIVER_COMMITS_H

#include "driver/storage/storage.h"

#include <uv.h>

#define COMMITS_CHECKPOINT_MS 50000 /* leaves a slow disk the rest of a minute */

struct commits;

/* The batch is on disk, or is not and error is the line that says why. */
typedef void (*commits_done)(void *context, uint64_t batch, const char *error);

/* The storage is used by commits alone from now on, until commits_stop. A checkpoint begins at most checkpoint_ms after a commit. */
struct commits *commits_start(uv_loop_t *loop, struct storage *storage, uint64_t checkpoint_ms, commits_done done, void *context);
/* Adds to the batch that is being collected; everything is copied. */
void commits_put(struct commits *commits, const struct hearsay_entry *entry);
void commits_put_meeting(struct commits *commits, const struct hearsay_meeting *meeting);
/* The batch is complete: done will be called for it from the loop. mark and purge as in storage_commit. */
void commits_end(struct commits *commits, uint64_t batch, uint64_t mark, uint64_t purge);
/* Did the last batch that failed lack room? */
bool commits_was_full(const struct commits *commits);
/* Bytes that wait for the disk. */
size_t commits_waiting(const struct commits *commits);
/* Reports no further batch. Calls finished (may be NULL) when all complete batches are written. */
void commits_finish(struct commits *commits, void (*finished)(void *context));
/* After that, or after the loop has ended: writes the rest and frees. */
void commits_stop(struct commits *commits);

#endif
