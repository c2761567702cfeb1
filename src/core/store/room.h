/* SPDX-License-Identifier: MIT
 *
 * Decides whether the store has room for an entry, and remembers what it had to refuse. Repair and the problem store-full depend on that.
 *
 * Tombstones count against our own writes, but not against the entries of peers, up to twice the limits in all. They are purged only once
 * the stores are equal, so a store that they fill could otherwise never recover.
 */
#ifndef HEARSAY_STORE_ROOM_H
#define HEARSAY_STORE_ROOM_H

#include "core/store/batches.h"
#include "core/store/store.h"
#include "core/turn/turn.h"

/* What an entry adds to the store. */
struct room_need {
    int64_t bytes;
    bool is_new_key;
};

struct room {
    const struct store *store;
    const struct batches *batches;
    uint64_t refusals;       /* of our own writes and of peers' entries */
    struct room_need needed; /* by the last of them */
    uint64_t debt_until;     /* each byte that has arrived in vain adds to this */
    uint64_t disk_failed_at; /* 0 = never */
};

/* `size` is that of key and value, and `present` is the entry that they replace, or NULL. */
struct room_need room_need_of(uint64_t size, const struct entry *present);
/* Is there room, also for the writes that wait for the disk? If not, it counts the refusal. */
bool room_admit(struct room *room, const struct turn *turn, struct room_need need, bool is_own);
void room_note_refusal(struct room *room, struct room_need need);
/* Would it fit if nothing waited for the disk? */
bool room_fits(const struct room *room, const struct turn *turn, struct room_need need, bool is_own);
/* Has the store refused an entry, and would it still refuse the same as a write of our own? */
bool room_refuses_writes(const struct room *room, const struct turn *turn);

/* So many bytes of peers' entries have arrived and could not be stored. */
void room_note_waste(struct room *room, const struct turn *turn, uint64_t bytes);
bool room_is_in_debt(const struct room *room, const struct turn *turn);
/* Would the store refuse a peer's entry like the last one again? With keeps_spare, it must also leave a twentieth of each limit free. */
bool room_is_exhausted(const struct room *room, const struct turn *turn, bool keeps_spare);
/* A disk that has just failed may take a small batch and refuse the next large one. */
bool room_doubts_disk(const struct room *room, const struct turn *turn);

#endif
