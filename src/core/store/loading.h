/* SPDX-License-Identifier: MIT
 *
 * Fills a replica from its disk at the start.
 */
#ifndef HEARSAY_STORE_LOADING_H
#define HEARSAY_STORE_LOADING_H

#include "core/store/replica.h"

hearsay_err loading_entry(struct replica *s, struct turn *turn, const struct hearsay_entry *entry);
/* After the entries and the first wall clock. */
hearsay_err loading_meeting(struct replica *s, struct turn *turn, const struct hearsay_meeting *meeting);

#endif
