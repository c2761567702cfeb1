/* SPDX-License-Identifier: MIT
 *
 * Fills a replica from its disk at the start.
 */
#ifndef HEARSAY_STORE_LOADING_H
#define HEARSAY_STORE_LOADING_H

#include "core/store/replica.h"

hearsay_err loading_entry(struct replica *s, struct turn *turn, const struct hearsay_entry *entry);
/* Loads a meeting: the last epoch in which a member had the same entries as we (sync_points.h). Load the entries and set the wall clock
 * first. */
hearsay_err loading_meeting(struct replica *s, struct turn *turn, const struct hearsay_meeting *meeting);

#endif
