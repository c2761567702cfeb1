/* SPDX-License-Identifier: MIT
 *
 * Counts the values that are dated far ahead of our clock, for up to DATED_AHEAD_WRITERS writers. Setting the clock back can put any stored
 * value ahead, so counting on arrival is not enough. A background scan runs while the newest version lies far ahead.
 */
#ifndef HEARSAY_STORE_DATED_AHEAD_H
#define HEARSAY_STORE_DATED_AHEAD_H

#include "core/store/store.h"

/* Values that are dated ahead are counted for this many writers. Those of further writers are not reported. */
#define DATED_AHEAD_WRITERS 4

struct dated_ahead {
    struct hearsay_dated_ahead found[DATED_AHEAD_WRITERS], counting[DATED_AHEAD_WRITERS]; /* by the last scan and the present one */
    uint64_t newest_hlc;                                                                  /* no value has a later version */
    uint64_t newest_met;                                                                  /* since the present scan began */
    struct index_cursor cursor;                                                           /* the scan's place in the index */
    uint32_t scanned;                                                                     /* the sealed epoch at the last slice */
};

/* The store has taken this version. */
static inline void dated_ahead_note(struct dated_ahead *d, uint64_t hlc)
{
    d->newest_hlc = max_u64(d->newest_hlc, hlc);
    d->newest_met = max_u64(d->newest_met, hlc);
}

/* Scans one slice per sealed epoch, however often it is called. */
void dated_ahead_scan(struct dated_ahead *d, const struct store *store);

#endif
