/* SPDX-License-Identifier: MIT
 *
 * See room.h.
 */
#include "core/store/room.h"

/* A store that was full counts as short of room until one part in this many of each limit is free. With a much smaller reserve, each
 * expiring key would start a repair whose entries are mostly refused; with a larger one, repair would resume late. */
#define ROOM_SPARE_SHARE 20

/* Each byte that a full store had to refuse makes it turn repairs away for this long, so peers waste at most 25 kB a second. With much
 * less, it would keep drawing a backlog that it cannot store. */
#define ROOM_DEBT_US_PER_BYTE 40

/* That wait is at most this long, so that the next try comes within the minute for which the problem store-full lasts. With more, the
 * problem would come and go. */
#define ROOM_DEBT_MAX_US UINT64_C(45000000)

/* The store counts as short of room for this long after its disk has failed, since the disk may take a small batch and refuse the next
 * large one. With much less, repair would keep bringing entries that cannot be written. */
#define ROOM_DISK_DOUBT_US UINT64_C(15000000)

struct usage {
    uint64_t entries, bytes;
};

/* `more` is what else must fit beside the entry. */
static bool fits_beside(const struct room *room, const struct turn *turn, struct room_need need, bool is_own, struct usage more)
{
    const struct store *s = room->store;
    struct usage most = {turn->options->store_entries_max, (uint64_t)turn->options->store_bytes_max_mib << 20};
    struct usage used = {s->live + s->tombstones + more.entries, s->bytes + more.bytes};
    if (!is_own) {
        used.entries -= min_u64(s->tombstones, most.entries);
        used.bytes -= min_u64(s->tombstone_bytes, most.bytes);
    }

    bool has_bytes = need.bytes <= 0 || used.bytes + (uint64_t)need.bytes <= most.bytes; /* peers may have taken us beyond the limit */
    return has_bytes && (!need.is_new_key || used.entries < most.entries);
}

struct room_need room_need_of(uint64_t size, const struct entry *present)
{
    int64_t before = present == NULL ? 0 : present->key_size + (int64_t)present->value_size;
    return (struct room_need){(int64_t)size - before, present == NULL};
}

void room_note_refusal(struct room *room, struct room_need need)
{
    room->refusals++;
    room->needed = need;
}

bool room_admit(struct room *room, const struct turn *turn, struct room_need need, bool is_own)
{
    const struct batches *b = room->batches;
    if (fits_beside(room, turn, need, is_own, (struct usage){batches_left(b) - b->notes, b->bytes - b->note_bytes})) {
        return true;
    }

    room_note_refusal(room, need);
    return false;
}

bool room_fits(const struct room *room, const struct turn *turn, struct room_need need, bool is_own)
{
    return fits_beside(room, turn, need, is_own, (struct usage){0});
}

bool room_refuses_writes(const struct room *room, const struct turn *turn)
{
    return room->refusals > 0 && !room_fits(room, turn, room->needed, true);
}

/* ---- what repair needs to know ---- */

void room_note_waste(struct room *room, const struct turn *turn, uint64_t bytes)
{
    uint64_t debt_us = room_is_in_debt(room, turn) ? room->debt_until - turn->now : 0;
    room->debt_until = turn->now + min_u64(debt_us + bytes * ROOM_DEBT_US_PER_BYTE, ROOM_DEBT_MAX_US);
}

bool room_is_in_debt(const struct room *room, const struct turn *turn)
{
    return turn->now < room->debt_until;
}

bool room_is_exhausted(const struct room *room, const struct turn *turn, bool keeps_spare)
{
    struct usage spare = {turn->options->store_entries_max / ROOM_SPARE_SHARE,
                          ((uint64_t)turn->options->store_bytes_max_mib << 20) / ROOM_SPARE_SHARE};
    return room->refusals > 0 && !fits_beside(room, turn, room->needed, false, keeps_spare ? spare : (struct usage){0});
}

bool room_doubts_disk(const struct room *room, const struct turn *turn)
{
    return room->disk_failed_at != 0 && turn->now - room->disk_failed_at < ROOM_DISK_DOUBT_US;
}
