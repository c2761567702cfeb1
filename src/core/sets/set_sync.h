/* SPDX-License-Identifier: MIT
 *
 * A sync is a comparison with one holder over a stream. A side that learns of differences sends its rows at those positions, and waits
 * until they are merged before it goes on. So one message is under way at a time, and the slower program sets the pace. A set has one sync
 * at a time, and refuses other callers by closing their stream.
 */
#ifndef HEARSAY_SETS_SET_SYNC_H
#define HEARSAY_SETS_SET_SYNC_H

#include "core/sets/state.h"

/* The set whose sync uses this stream, or NULL. */
struct row_set *set_sync_find(const struct row_sets *all, uint32_t stream);
/* Calls a holder whose root differs, or watches over the sync that runs. */
void set_sync_on_timer(struct row_set *set, struct turn *turn);
void set_sync_on_connected(struct row_set *set, struct turn *turn);
/* For these two, false means that the stream shall end. */
bool set_sync_on_open(struct row_set *set, struct turn *turn, struct set_holder *holder, uint32_t stream, uint64_t cut);
bool set_sync_on_message(struct row_set *set, struct turn *turn, const struct set_message *m);
/* Closes the stream. A sync whose request is with the program keeps its memory until the answer. */
void set_sync_end(struct row_set *set, struct turn *turn);
void set_sync_on_closed(struct row_set *set, struct turn *turn);
/* Frees the memory only. */
void set_sync_destroy(struct row_set *set);

/* What the sync needs from the program, or NULL. */
const struct hearsay_set_request *set_sync_request(const struct row_set *set);
/* An error changes nothing. */
hearsay_err set_sync_answer(struct row_set *set, struct turn *turn, const struct hearsay_row *rows, size_t count, bool is_ok);

#endif
