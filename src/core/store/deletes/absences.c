/* SPDX-License-Identifier: MIT
 *
 * See absences.h.
 */
#include "core/store/deletes/absences.h"

#include "core/store/owned.h"

/* One step of the search looks at this many entries. With many more, it would delay probes and other work; with far fewer, a purge could
 * overtake it in a large store. */
#define ABSENCES_AT_ONCE 8192

/* An expired value needs no note here, because it has expired on the absent disk too. Services are written again by their owners. */
static bool is_delete(const struct entry *entry)
{
    return !entry_is_live(entry) && entry_expires(entry) == 0 && !owned_is_key(entry_key(entry));
}

/* Returns the time of the delete that the entry stands for, or 0. A shortened time to live has left a note (notes.h). */
static uint64_t deleted_at(const struct store *store, uint64_t place, const struct entry *entry)
{
    if (entry_expires(entry) == 0 || owned_is_key(entry_key(entry))) {
        return is_delete(entry) ? entry->hlc : 0;
    }
    uint64_t noted = purged_keys_find(&store->purged_keys, place);
    return noted < entry->hlc ? noted : 0;
}

static void choose(struct store *store, uint64_t place, uint64_t hlc)
{
    purged_keys_keep_for_absent(&store->purged_keys, purged_keys_add_lasting(&store->purged_keys, place, hlc, false));
}

void absences_on_departure(struct absences *a, struct store *store, uint64_t from_hlc, uint64_t to_hlc)
{
    store->absence_hlc = to_hlc;
    if (a->next.to_hlc == 0 || from_hlc < a->next.from_hlc) {
        a->next.from_hlc = from_hlc;
    }
    a->next.to_hlc = to_hlc;
}

bool absences_will_choose(const struct store *store, uint64_t place, const struct entry *entry)
{
    const struct entry *present = is_delete(entry) ? store_find(store, place, entry_key(entry)) : NULL;
    return present != NULL && present->hlc < entry->hlc && store_predates_absence(store, present);
}

void absences_on_entry(struct absences *a, struct store *store, uint64_t place, const struct entry *entry)
{
    uint64_t hlc = deleted_at(store, place, entry);
    a->deleted_hlc = hlc > a->deleted_hlc ? hlc : a->deleted_hlc;
    if (entry->has_old_past && is_delete(entry)) {
        choose(store, place, hlc);
    }
}

static void search(struct absences *a, struct store *store)
{
    for (unsigned i = 0; i < ABSENCES_AT_ONCE; i++) {
        if (a->deleted_hlc < a->searched.from_hlc || !index_next(&store->index, &a->cursor, UINT64_MAX)) {
            a->searched.to_hlc = 0;
            return;
        }
        uint64_t hlc = a->cursor.entry->hlc < a->searched.from_hlc ? 0 : deleted_at(store, a->cursor.place, a->cursor.entry);
        if (hlc != 0 && hlc >= a->searched.from_hlc && hlc <= a->searched.to_hlc) {
            choose(store, a->cursor.place, hlc);
        }
    }
}

void absences_advance(struct absences *a, struct store *store, uint64_t floor_hlc, uint64_t now_hlc)
{
    uint64_t hlc = floor_hlc > store->absence_hlc ? floor_hlc : store->absence_hlc;
    store->absence_hlc = hlc < now_hlc ? hlc : now_hlc; /* or a clock that was ahead would make all later keys old */

    if (a->searched.to_hlc == 0) {
        *a = (struct absences){.deleted_hlc = a->deleted_hlc, .searched = a->next};
    }
    if (a->searched.to_hlc != 0) {
        search(a, store);
    }
}
