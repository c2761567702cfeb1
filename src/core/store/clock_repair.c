/* SPDX-License-Identifier: MIT
 *
 * See clock_repair.h.
 */
#include "core/store/clock_repair.h"

#include "core/store/replica.h"

#define CLOCK_REPAIR_AT_ONCE 1024

/* Queues a copy of an entry that counts already. False when memory is out. */
static bool save(struct replica *s, struct turn *turn, uint64_t place, const struct hearsay_entry *view)
{
    struct pending write = {.entry = entry_create(turn->memory, &s->store.keys, place, view), .place = place, .is_moved = true};
    write.is_committed = s->moving.limit == UINT64_MAX;
    if (write.entry == NULL || !batches_add(&s->batches, &write)) {
        memory_free(turn->memory, write.entry);
        return false;
    }
    return true;
}

static bool save_again(struct replica *s, struct turn *turn, uint64_t place, const struct entry *entry)
{
    struct hearsay_entry view = entry_view(entry);
    return batches_find(&s->batches, place, view.key) != NULL || save(s, turn, place, &view);
}

/* The entry as it would be had the clock been right. False when memory is out; then it is as before. */
static bool move_back(struct replica *s, struct turn *turn, uint64_t place, struct entry *old)
{
    struct hearsay_entry view = entry_view(old);
    uint64_t by = s->moving.by, jump = s->moving.jump, lead = hlc_of_ms(s->hlc.drift_max_ms + MERKLE_EPOCH_MS);
    if (old->origin == s->origin && old->hlc > jump && old->hlc - by <= jump && old->hlc - by + lead > jump) {
        by = old->hlc - jump - 1; /* a right clock would have put it after all that we knew before the jump */
        hlc_on_loaded(&s->hlc, jump + 1);
    }
    view.version.hlc -= by;
    view.expires_hlc -= view.expires_hlc > by ? by : 0;
    struct entry *next = entry_create(turn->memory, &s->store.keys, place, &view);
    if (next == NULL || (turn->options->store_durable && !save(s, turn, place, &view))) {
        memory_free(turn->memory, next);
        return false;
    }
    if (entry_is_live(next)) { /* members that were equal with us at its new date do not have it, and have not deleted it */
        tombstones_on_late_value(&s->tombstones, merkle_epoch_of(next->hlc));
    }
    store_remove(&s->store, place, old);
    return store_commit(&s->store, place, next) != STORE_NO_MEMORY; /* there is room where the old one was */
}

/* The true time may have overtaken entries of the wrong clock. Ours still have to move if we wrote them after that clock's last jump, and
 * they stay newer than everything that we shared with a peer. The moment of that jump may come from a peer whose clock is a little ahead.
 */
static uint64_t first_unshared(const struct replica *s, uint64_t ms)
{
    uint64_t shared = hlc_of_ms(((uint64_t)s->tombstones.met_most + 1) * MERKLE_EPOCH_MS);
    uint64_t lead = hlc_of_ms(s->hlc.drift_max_ms);
    return (shared + lead > s->hlc.steady_since ? shared : s->hlc.steady_since - lead) + hlc_of_ms(ms);
}

void clock_repair_begin(struct replica *s, struct turn *turn)
{
    uint64_t ms = hlc_excess_ms(&s->hlc, turn->host_now), wall = hlc_wall_ms(&s->hlc, turn->host_now);
    uint64_t limit = hlc_of_ms(wall + turn->options->store_drift_max_ms);
    s->moving.own_limit = s->own_oldest <= limit && first_unshared(s, ms) < limit ? first_unshared(s, ms) : limit;
    s->moving.jump = s->hlc.steady_since < limit ? s->hlc.steady_since : 0;
    ms = (ms + MERKLE_EPOCH_MS - 1) / MERKLE_EPOCH_MS * MERKLE_EPOCH_MS; /* others that were ahead as well shall come to the same moments */
    tombstones_move_back(&s->tombstones, limit, ms);
    hlc_move_back(&s->hlc, turn->host_now, ms);
    s->moving.by = hlc_of_ms(ms);
    s->moving.limit = limit;
    s->moving.at = 0;
    s->moving.rank = 0;
    clock_repair_go_on(s, turn);
}

void clock_repair_on_saved(struct clock_repair *repair)
{
    if (repair->is_unsaved && !clock_repair_is_moving(repair)) {
        *repair = (struct clock_repair){.by = 1, .limit = UINT64_MAX, .own_limit = UINT64_MAX};
    }
}

void clock_repair_go_on(struct replica *s, struct turn *turn)
{
    struct index_item item;
    for (unsigned i = 0; i < CLOCK_REPAIR_AT_ONCE && !batches_is_full(&s->batches); i++) {
        if (!index_next(&s->store.index, &s->moving.at, &s->moving.rank, &item)) {
            s->moving.by = 0;
            merkle_forget_roots(&s->store.merkle); /* those were of a part */
            return;
        }
        uint64_t limit = item.entry->origin == s->origin ? s->moving.own_limit : s->moving.limit;
        if (limit == UINT64_MAX ? !save_again(s, turn, item.place, item.entry)
                                : item.entry->hlc > limit && !move_back(s, turn, item.place, item.entry)) {
            s->moving.rank--;
            return; /* the rest follows when there is memory */
        }
    }
}

bool clock_repair_reach(struct replica *s, struct turn *turn, uint64_t place, struct hearsay_bytes key)
{
    if (clock_repair_is_moving(&s->moving) && s->moving.own_limit < s->moving.limit) {
        return place < s->moving.at; /* only the walk knows which of these entries have moved */
    }
    struct entry *entry = clock_repair_is_moving(&s->moving) ? store_find(&s->store, place, key) : NULL;
    return entry == NULL || entry->hlc <= s->moving.limit || move_back(s, turn, place, entry);
}
