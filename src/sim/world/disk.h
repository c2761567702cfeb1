/* SPDX-License-Identifier: MIT
 *
 * A host's disk for the shared store: what survives the process. Writes take their time, one batch at a time, whole or not at all (as a
 * transaction is); a crash in the middle of one leaves it written or not, by chance. A wiped disk is a new one. It purges, and deletes
 * meetings, as driver/storage/storage.c does.
 */
#ifndef HEARSAY_SIM_DISK_H
#define HEARSAY_SIM_DISK_H

#include "sim/world/world.h"

struct disk {
    struct hearsay_entry *rows; /* sorted by key; each owns its key and value */
    uint32_t count, capacity;
    uint64_t hlc_mark, purge_hlc;
    uint64_t keep_hlc; /* a purged tombstone stays for so long */
    struct hearsay_meeting *meetings;
    uint32_t meeting_count;
    /* The batch under way: a copy. */
    struct hearsay_entry *under_way;
    uint32_t under_way_count;
    bool is_writing;
    uint64_t under_way_mark, under_way_purge;
    struct hearsay_meeting *under_way_meetings;
    uint32_t under_way_meeting_count;
};

/* Begins a batch. */
void disk_begin(struct disk *d, const struct hearsay_persist *persist);
/* It is on the disk. */
void disk_commit(struct disk *d);
/* The process died: what was under way is there or not. */
void disk_crash(struct disk *d, bool is_written);
/* Also frees its memory. */
void disk_wipe(struct disk *d);
/* What a backup has, or a snapshot of the machine: everything but the batch under way. What was in `to` is gone. */
void disk_copy(struct disk *to, const struct disk *from);
/* The row of a key, or NULL. */
const struct hearsay_entry *disk_find(const struct disk *d, struct hearsay_bytes key);

#endif
