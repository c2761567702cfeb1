/* SPDX-License-Identifier: MIT
 *
 * Faults that only matter to the store: new disks, older copies of disks, and wrong clocks. They share their state with the oracle in
 * store_watch.c, which must know what they destroy.
 */
#ifndef HEARSAY_SIM_STORE_FAULTS_H
#define HEARSAY_SIM_STORE_FAULTS_H

#include "sim/search/store_lists.h"
#include "sim/search/store_watch.h"

#define KEYS 240          /* the second half may be deleted */
#define MORTALS 24        /* … and so many more expire */
#define RETIRED 24        /* of KEYS, the last so many are not written again after a delete, so that their tombstones are purged */
#define DOWN_US 60000000u /* a machine whose clock is set right is down for at most so long */
#define TTL_MOST_MS 60000u
#define POLL_US 500000u
#define TICKETS 4096
#define RESTORE_US 150000000u    /* at most so long between two faults of disks; a copy is up to twice as old */
#define WRONG_CLOCK_MS 86400000u /* at most so far ahead is a clock at a start … */
#define RIGHT_CLOCK_US 40000000u /* … and at most so long */
#define DRIFT_MS 5000            /* what clocks drift during a run, at most */
#define RESTORED_MOST 4          /* machines of one host are put back together */

struct watched {
    uint64_t acked_hlc; /* newest version that was acknowledged */
    uint64_t acked_origin;
    uint64_t acked_at;          /* when that value was written, by the world's clock */
    uint64_t deleted_hlc;       /* a moment before the newest acknowledged delete */
    uint64_t deleted_at;        /* when that was acknowledged, by the world's clock */
    uint64_t maybe_deleted_hlc; /* a moment after the newest attempted delete */
    bool is_excused;            /* its only holders lost it */
};

struct ticket {
    const struct seat *seat;
    uint32_t life, number, key;
    uint64_t before_hlc;
    bool is_delete;
    uint64_t written_at;
};

struct store_watch {
    struct cluster *cluster;
    struct checkers *checkers;
    struct rng rng;
    bool is_writing;
    uint64_t gap_us; /* between two writes, at most */
    struct watched keys[KEYS];
    struct ticket tickets[TICKETS];
    uint32_t ticket_next;
    bool is_patient;   /* nodes wait for others longer than a run lasts */
    uint64_t wiped_at; /* when a disk was lost last */
    uint64_t lead_us;  /* the most by which a writer's clock has drifted ahead */
    struct backup {
        struct disk copy; /* of the disk of … */
        struct seat *seat;
    } backups[RESTORED_MOST];
    uint32_t backup_count;
    struct rng odd;       /* for clocks and groups, so that the writes of a seed stay what they were */
    struct seat *wrong;   /* its clock is */
    struct seat *stopped; /* to have its clock set right */
    uint32_t stopped_life;
    struct store_lists *lists;
    uint64_t common_deletes[KEYS];       /* deleted_hlc, if all survivors of the last replacement knew of that delete */
    uint64_t (*inherited_deletes)[KEYS]; /* by seat: what it must have taken over from them */
    uint32_t seat_count;
    struct store_watch_figures figures;
};

static inline bool is_up(const struct seat *seat)
{
    return seat->host->node != NULL && !seat->has_left;
}

/* Faults happen for as long as w->is_writing. */
void store_faults_begin(struct store_watch *w);
/* Starts the node that is down to have its clock set, if there is one. */
void store_faults_boot_stopped(struct store_watch *w);

/* What the faults need of the oracle. */
void store_watch_write_once(struct store_watch *w, struct seat *seat);
void store_watch_note_survivors(struct store_watch *w);

#endif
