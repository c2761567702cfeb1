/* SPDX-License-Identifier: MIT
 *
 * Scans the store for values that are dated far ahead, and counts them by writer. The operator needs to know, because such a value wins
 * against the writes of nodes that have not received it yet.
 */
#include "core/store/clock/dated_ahead.h"

/* One step of the scan looks at this many entries. With many more, it would delay probes and other work; with far fewer, the count for a
 * large store would come late. */
#define DATED_AHEAD_AT_ONCE 32768

static void count_for_writer(struct dated_ahead *d, const struct entry *entry)
{
    for (struct hearsay_dated_ahead *row = d->counting; row < d->counting + DATED_AHEAD_WRITERS; row++) {
        if (row->count == 0 || row->origin == entry->origin) {
            row->origin = entry->origin;
            row->count++;
            row->newest_hlc = max_u64(row->newest_hlc, entry->hlc);
            return;
        }
    }
}

void dated_ahead_scan(struct dated_ahead *d, const struct store *store)
{
    if (merkle_epoch_of(d->newest_hlc) <= store->merkle.last_near) {
        *d = (struct dated_ahead){.newest_hlc = d->newest_hlc};
        return;
    }
    if (d->scanned == store->merkle.horizon) {
        return;
    }

    d->scanned = store->merkle.horizon;
    for (unsigned i = 0; i < DATED_AHEAD_AT_ONCE; i++) {
        if (!index_next(&store->index, &d->cursor, UINT64_MAX)) {
            struct dated_ahead next = {.newest_hlc = d->newest_met, .scanned = d->scanned};
            memcpy(next.found, d->counting, sizeof next.found);
            *d = next;
            return;
        }
        if (entry_is_live(d->cursor.entry)) {
            dated_ahead_note(d, d->cursor.entry->hlc);
            if (merkle_epoch_of(d->cursor.entry->hlc) > store->merkle.last_near) {
                count_for_writer(d, d->cursor.entry);
            }
        }
    }
}
