/* SPDX-License-Identifier: MIT
 *
 * Syncs a set with one holder: a comparison over a stream, and the copying of the rows that differ. A side that learns of differences sends
 * its rows at those positions, and waits until they are merged before it ends its turn. Only a window of rows is under way, so the slower
 * program sets the pace.
 *
 * A set begins no further sync while one has just begun, has just brought rows, or waits for our own program, so that two peers do not send
 * the same rows. A sync that waits for its peer blocks no other, so a slow peer holds nobody else up. A set refuses a caller by closing its
 * stream, and calls back.
 */
#ifndef HEARSAY_SETS_SET_SYNC_H
#define HEARSAY_SETS_SET_SYNC_H

#include "core/sets/state.h"

/* The sync that uses this stream, or NULL. */
struct set_sync *set_sync_find(const struct row_sets *all, uint32_t stream);
struct row_set *set_sync_set(const struct set_sync *s);
/* Checks the running syncs for timeouts, and starts one with a holder whose root differs. */
void set_sync_on_timer(struct row_set *set, struct turn *turn);
void set_sync_on_connected(struct set_sync *s, struct turn *turn);
/* These two return false if the caller must end the stream. */
bool set_sync_on_open(struct row_set *set, struct turn *turn, struct set_holder *holder, uint32_t stream, const struct set_message *open);
bool set_sync_on_message(struct set_sync *s, struct turn *turn, const struct set_message *m);
/* Ends a sync, whose stream may have ended already. If the program holds its request, the memory stays until the answer. */
void set_sync_end(struct set_sync *s, struct turn *turn);
/* Closes the streams of all syncs. */
void set_sync_end_all(struct row_set *set, struct turn *turn);
/* Frees the memory only. */
void set_sync_destroy_all(struct row_set *set);
/* Could a running sync still bring a row that is older than a tombstone of this round? */
bool set_sync_may_bring_old_rows(const struct row_set *set);

/* Returns the sync that has waited longest for the program, and fills in its request. Returns NULL if none waits. */
struct set_sync *set_sync_next_request(struct row_set *set, struct turn *turn, struct hearsay_set_request *request);
/* Takes the answer to set->request. An error changes nothing. */
hearsay_err set_sync_answer(struct row_set *set, struct turn *turn, const struct hearsay_row *rows, size_t count, bool is_ok);

#endif
