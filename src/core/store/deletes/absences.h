/* SPDX-License-Identifier: MIT
 *
 * Chooses the deletes that an absent member may need. Their notes have a limit of their own (notes.h), so the keys that come and go during
 * an absence do not displace them. A delete is chosen in three cases:
 *
 * 1. Its key existed when a store last departed, or when this node started. Writing the key again does not end that.
 * 2. Its key had not changed for `forget_after_ms`, so an old snapshot may have it.
 * 3. A member may have missed the delete before we noticed its departure.
 *
 * A restart counts as a departure, because people stop an agent briefly to copy its disk. So does a store that begins to lack entries, or
 * whose disk is full or hangs. A wrong choice costs a note, and never a key.
 *
 * The note is made at the delete, because a tombstone can wait for days, and a restart forgets what its key's past was.
 */
#ifndef HEARSAY_STORE_ABSENCES_H
#define HEARSAY_STORE_ABSENCES_H

#include "core/store/store.h"

/* The search for the tombstones of case 3. It walks the index, because places keep their order while entries come and go. */
struct absences {
    uint64_t deleted_hlc; /* of the newest tombstone */
    struct absence_span {
        uint64_t from_hlc, to_hlc; /* to_hlc is 0 if there is none */
    } searched, next;
    struct index_cursor cursor;
};

/* A disk has gone out of reach by to_hlc, and may lack the tombstones from from_hlc on. */
void absences_on_departure(struct absences *a, struct store *store, uint64_t from_hlc, uint64_t to_hlc);
/* Is this a tombstone of the first two cases, once the store takes it? */
bool absences_will_choose(const struct store *store, uint64_t place, const struct entry *entry);
/* The store has just taken this entry. */
void absences_on_entry(struct absences *a, struct store *store, uint64_t place, const struct entry *entry);
/* Keys up to floor_hlc are old from now on. It also takes one step of the search. */
void absences_advance(struct absences *a, struct store *store, uint64_t floor_hlc, uint64_t now_hlc);

static inline bool absences_are_searching(const struct absences *a)
{
    return a->searched.to_hlc != 0 || a->next.to_hlc != 0;
}

#endif
