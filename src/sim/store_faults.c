/* SPDX-License-Identifier: MIT
 *
 * See store_faults.h.
 */
#include "sim/store_faults.h"

/* With the addresses of failed members too, as from an agent's address book. Or two sides that restart during a partition would stay apart.
 */
static void boot(struct seat *seat)
{
    cluster_boot(seat, true);
    for (uint32_t i = 0; i < seat->cluster->count && seat->host->node != NULL; i++) {
        const struct seat *other = seat->cluster->seats[i];
        if (other != seat && !other->has_left && other->host->place != WORLD_NOWHERE) {
            struct hearsay_address address = world_address(other->host->place);
            (void)!hearsay_remember(seat->host->node, host_now(seat->host), other->host->name, &address);
            host_drain(seat->host);
        }
    }
}

/* ---- old disks --------------------------------------------------------------------------------------------------------------- */

static void on_backup(struct world *world, struct event *event);

/* Some machines in a row start with empty disks at the same moment; in a small cluster up to all but one. */
static void on_replace(struct world *world, struct event *event)
{
    struct store_watch *w = event->object;
    struct seat *replaced[RESTORED_MOST];
    uint32_t first = (uint32_t)rng_below(&w->odd, w->cluster->count), count = 0;
    uint32_t most = 1 + (uint32_t)rng_below(&w->odd, RESTORED_MOST);
    if (!w->is_writing) {
        return;
    }
    for (uint32_t i = 0; i < most && i + 1 < w->cluster->count; i++) {
        struct seat *seat = w->cluster->seats[(first + i) % w->cluster->count];
        if (is_up(seat) && seat->host->state == HOST_RUNNING) {
            seat->is_harmed = true;
            cluster_crash(seat, false);
            store_watch_on_wipe(w, seat);
            disk_wipe(&seat->host->disk);
            replaced[count++] = seat;
        }
    }
    store_watch_note_survivors(w);
    for (uint32_t i = 0; i < count; i++) {
        boot(replaced[i]);
    }
    world_schedule(world, world->now + 1 + rng_below(&w->odd, RESTORE_US), on_replace)->object = w;
}

static void put_back(struct store_watch *w, const struct backup *backup)
{
    struct seat *seat = backup->seat;
    seat->is_harmed = true;
    cluster_crash(seat, false);
    store_watch_on_wipe(w, seat);
    disk_copy(&seat->host->disk, &backup->copy);
    w->figures.restored++;
}

/* The machines are put back to what they were, and run again at once. */
static void on_restore(struct world *world, struct event *event)
{
    struct store_watch *w = event->object;
    if (!w->is_writing) {
        return;
    }
    struct seat *back[RESTORED_MOST];
    uint32_t count = 0;
    for (uint32_t i = 0; i < w->backup_count; i++) {
        const struct backup *backup = &w->backups[i];
        if (is_up(backup->seat) && backup->seat->host->state == HOST_RUNNING) {
            put_back(w, backup);
            back[count++] = backup->seat;
        }
    }
    store_watch_note_survivors(w);
    for (uint32_t i = 0; i < count; i++) {
        boot(back[i]);
    }
    struct event *next = world_schedule(world, world->now + 1 + rng_below(&w->rng, RESTORE_US), on_backup);
    next->object = w;
}

/* One of them, or some in a row. */
static void on_backup(struct world *world, struct event *event)
{
    struct store_watch *w = event->object;
    uint32_t first = (uint32_t)rng_below(&w->rng, w->cluster->count), most = rng_below(&w->odd, 3) == 0 ? RESTORED_MOST : 1;
    w->backup_count = most < w->cluster->count ? most : w->cluster->count - 1;
    for (uint32_t i = 0; i < w->backup_count; i++) {
        struct backup *backup = &w->backups[i];
        backup->seat = w->cluster->seats[(first + i) % w->cluster->count];
        disk_copy(&backup->copy, &backup->seat->host->disk);
    }
    struct event *next = world_schedule(world, world->now + 1 + rng_below(&w->rng, 2 * (uint64_t)RESTORE_US), on_restore);
    next->object = w;
}

/* ---- wrong clocks ------------------------------------------------------------------------------------------------------------- */

static void on_wrong_clock(struct world *world, struct event *event);

void store_faults_boot_stopped(struct store_watch *w)
{
    if (w->stopped != NULL && w->stopped->host->life == w->stopped_life) {
        boot(w->stopped);
    }
    w->stopped = NULL;
}

static void on_boot(struct world *world, struct event *event)
{
    (void)world;
    store_faults_boot_stopped(event->object);
}

/* While the node runs, or while it is down. */
static void on_right_clock(struct world *world, struct event *event)
{
    struct store_watch *w = event->object;
    struct host *host = w->wrong->host;
    host->wall_ahead_ms = 0;
    if (w->is_writing && w->stopped == NULL && is_up(w->wrong) && host->state == HOST_RUNNING && rng_below(&w->odd, 2) == 0) {
        w->stopped = w->wrong;
        w->stopped_life = host->life;
        w->wrong->is_harmed = true;
        cluster_crash(w->wrong, false);
        world_schedule(world, world->now + 1 + rng_below(&w->odd, DOWN_US), on_boot)->object = w;
    } else if (host->node != NULL) {
        hearsay_set_wall_clock(host->node, host_now(host), HOST_UNIX_MS + host_now(host) / 1000);
        host_drain(host);
    }
    struct event *next = world_schedule(world, world->now + 1 + rng_below(&w->odd, RESTORE_US), on_wrong_clock);
    next->object = w;
}

/* A node corrects one error of its clock at a time: doc/store.md names this limit. */
static bool is_still_ahead(const struct store_watch *w, const struct seat *seat)
{
    return seat->host->disk.hlc_mark >> 16 > HOST_UNIX_MS + host_now(seat->host) / 1000 + w->cluster->options.node.store_drift_max_ms;
}

/* A machine starts with a clock far ahead, and writes before it has heard of others. */
static void on_wrong_clock(struct world *world, struct event *event)
{
    struct store_watch *w = event->object;
    struct seat *seat = w->cluster->seats[rng_below(&w->odd, w->cluster->count)];
    if (!w->is_writing) {
        return;
    }
    w->wrong = seat;
    if (is_up(seat) && seat->host->state == HOST_RUNNING && !is_still_ahead(w, seat)) {
        seat->is_harmed = true;
        cluster_crash(seat, false);
        seat->host->wall_ahead_ms = rng_below(&w->odd, WRONG_CLOCK_MS);
        boot(seat);
        for (unsigned i = 0; i < 4 && seat->host->node != NULL; i++) {
            store_watch_write_once(w, seat);
        }
    }
    struct event *right = world_schedule(world, world->now + 1 + rng_below(&w->odd, RIGHT_CLOCK_US), on_right_clock);
    right->object = w;
}

void store_faults_begin(struct store_watch *w)
{
    if (w->cluster->options.node.store_durable) { /* else what one alone knows ends with its life */
        struct event *clock =
            world_schedule(w->cluster->world, w->cluster->world->now + 1 + rng_below(&w->odd, RESTORE_US), on_wrong_clock);
        clock->object = w;
    }
    if (w->is_patient && w->cluster->options.node.store_durable) {
        struct event *backup = world_schedule(w->cluster->world, w->cluster->world->now + 1 + rng_below(&w->rng, RESTORE_US), on_backup);
        backup->object = w;
    }
    world_schedule(w->cluster->world, w->cluster->world->now + 1 + rng_below(&w->odd, RESTORE_US), on_replace)->object = w;
}
