/* SPDX-License-Identifier: MIT
 *
 * See item_cluster.h. The id of an item is its number.
 */
#include "sim/item_cluster.h"

#include "common/text.h"
#include "core/base/check.h"
#include "sim/world/warm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DISK_US 200
#define STEP_US 10000
#define SEGMENT_BYTES 65536

/* What the node asked of its host. It travels in the value of a scheduled event. */
union item_job {
    uint64_t value;
    struct {
        uint64_t ticket : 28, piece : 16, item : 16, is_read : 1, is_whole : 1, is_wrong : 1;
    };
};

struct item_id {
    char text[HEARSAY_ITEM_ID_DIGITS + 1];
};

static struct item_id id_of(uint32_t item)
{
    struct item_id id;
    (void)snprintf(id.text, sizeof id.text, "%064x", item);
    return id;
}

static void add_copy(struct item_cluster *c, const struct seat *seat, uint32_t item)
{
    struct item_copy *copy = &c->items[item].copies[seat->number];
    copy->has_manifest = true;
    CHECK(hearsay_item_add(seat->host->node, host_now(seat->host), id_of(item).text, c->items[item].size, copy->stored, sizeof copy->stored,
                           c->disks[seat->number].judges && copy->kept_at == 0) == HEARSAY_OK);
}

static void judge_copy(struct item_cluster *c, const struct seat *seat, uint32_t item)
{
    struct item_copy *copy = &c->items[item].copies[seat->number];
    const struct host *host = seat->host;
    if (copy->kept_at != 0) {
        return;
    }

    if (c->disks[seat->number].judges && c->items[item].is_invalid) {
        *copy = (struct item_copy){.is_rejected = true};
        CHECK(hearsay_item_drop(host->node, host_now(host), id_of(item).text, HEARSAY_DROP_INVALID) == HEARSAY_OK);
    } else {
        copy->kept_at = host->world->now;
        CHECK(hearsay_item_accept(host->node, host_now(host), id_of(item).text) == HEARSAY_OK);
    }
}

static void read_piece(struct item_cluster *c, const struct seat *seat, union item_job job)
{
    uint64_t size = c->items[job.item].size, left = size - (uint64_t)job.piece * HEARSAY_PIECE_BYTES;
    if (job.piece == HEARSAY_PIECE_MANIFEST) {
        size = 64 + size / HEARSAY_PIECE_BYTES * 32;
    } else {
        CHECK((c->items[job.item].copies[seat->number].stored[job.piece / 8] >> job.piece % 8 & 1) != 0);
        size = left < HEARSAY_PIECE_BYTES ? left : HEARSAY_PIECE_BYTES;
    }
    c->disks[seat->number].pieces_served++;
    c->bytes[0] = c->disks[seat->number].conduct == ITEM_LYING;
    CHECK(hearsay_piece_done(seat->host->node, host_now(seat->host), job.ticket, true, c->bytes, size) == HEARSAY_OK);
}

static void write_piece(struct item_cluster *c, const struct seat *seat, union item_job job)
{
    const struct host *host = seat->host;
    if (c->disks[seat->number].is_full) {
        CHECK(hearsay_item_drop(host->node, host_now(host), id_of(job.item).text, HEARSAY_DROP_FOR_NOW) == HEARSAY_OK);
    } else if (!job.is_wrong && job.piece == HEARSAY_PIECE_MANIFEST) {
        add_copy(c, seat, job.item);
    } else if (!job.is_wrong) {
        c->items[job.item].copies[seat->number].stored[job.piece / 8] |= (uint8_t)(1u << job.piece % 8);
    }
    CHECK(hearsay_piece_done(host->node, host_now(host), job.ticket, !job.is_wrong, NULL, 0) == HEARSAY_OK);
}

static void run_job(struct world *, struct event *event)
{
    const struct seat *seat = event->object;
    struct item_cluster *c = seat->cluster->options.context;
    union item_job job = {event->value};
    if (!host_is_up(seat->host) || seat->host->life != event->number) {
        return;
    }

    if (job.is_whole) {
        judge_copy(c, seat, job.item);
    } else if (!job.is_read) {
        write_piece(c, seat, job);
    } else if (c->disks[seat->number].conduct != ITEM_STALLING) {
        read_piece(c, seat, job);
    }
    host_drain(seat->host);
}

static void on_event(void *context, struct seat *seat, const struct hearsay_event *event)
{
    struct item_disk *disk = &((struct item_cluster *)context)->disks[seat->number];
    struct world *world = seat->host->world;
    if (event->type < HEARSAY_PIECE_WRITE || event->type > HEARSAY_PIECES_WHOLE) {
        return;
    }

    union item_job job = {.ticket = event->ticket & 0xfffffff,
                          .piece = (uint16_t)event->change,
                          .item = (uint16_t)strtoul(event->name, NULL, 16),
                          .is_read = event->type == HEARSAY_PIECE_READ,
                          .is_whole = event->type == HEARSAY_PIECES_WHOLE};
    uint64_t at = world->now;
    if (event->type == HEARSAY_PIECE_WRITE) {
        const struct link *link = seat->host->link != NULL ? seat->host->link : &world->options.link;
        job.is_wrong = event->payload.data[0] != 0;
        at = disk->busy_until = (disk->busy_until > at ? disk->busy_until : at) + event->payload.size * 1000000 / link->bytes_per_second;
    }

    struct event *done = world_schedule(world, at + DISK_US, run_job, seat);
    done->number = seat->host->life;
    done->value = job.value;
}

static void on_packet(void *context, struct host *from, struct host *, struct hearsay_bytes)
{
    struct item_cluster *c = ((struct cluster *)context)->options.context;
    uint64_t wait = from->outgoing.sent_until > from->world->now ? from->outgoing.sent_until - from->world->now : 0;
    c->packets++;
    c->packet_wait_us += wait;
    c->packet_wait_max_us = wait > c->packet_wait_max_us ? wait : c->packet_wait_max_us;
}

struct item_cluster *item_cluster_create(uint32_t nodes, struct world_options world)
{
    struct item_cluster *c = must(calloc(1, sizeof *c));
    struct cluster_options options = {.world = world, .on_event = on_event, .context = c};
    options.world.segment_bytes = SEGMENT_BYTES;
    options.world.on_packet = on_packet;
    CHECK(world.link.bytes_per_second > 0);
    hearsay_options_lan(&options.node);
    options.node.items = 1;
    c->disks = must(calloc(nodes, sizeof *c->disks));
    c->cluster = cluster_create(&options);
    CHECK(warm_start(c->cluster, nodes));
    return c;
}

void item_cluster_destroy(struct item_cluster *c)
{
    cluster_destroy(c->cluster);
    for (uint32_t i = 0; i < c->item_count; i++) {
        free(c->items[i].copies);
    }
    free(c->items);
    free(c->disks);
    free(c);
}

uint32_t item_cluster_send(struct item_cluster *c, uint32_t seat, uint64_t size, bool is_invalid)
{
    uint32_t item = c->item_count++;
    c->items = world_resize(c->items, c->item_count * sizeof *c->items);
    c->items[item] = (struct item_sent){size, is_invalid, must(calloc(c->cluster->count, sizeof(struct item_copy)))};
    struct item_copy *copy = &c->items[item].copies[seat];
    memset(copy->stored, 0xff, sizeof copy->stored);
    copy->kept_at = c->cluster->world->now;
    add_copy(c, c->cluster->seats[seat], item);
    host_drain(c->cluster->seats[seat]->host);
    return item;
}

uint64_t item_cluster_bytes_in(const struct item_cluster *c, uint32_t seat)
{
    const struct host *host = c->cluster->seats[seat]->host;
    return c->disks[seat].former_bytes_in + (host_is_up(host) ? hearsay_counters(host->node)->item_bytes_in : 0);
}

void item_cluster_crash(struct item_cluster *c, uint32_t seat)
{
    c->disks[seat].former_bytes_in = item_cluster_bytes_in(c, seat);
    cluster_crash(c->cluster->seats[seat], false);
}

void item_cluster_boot(struct item_cluster *c, uint32_t seat)
{
    cluster_boot(c->cluster->seats[seat], true);
    for (uint32_t item = 0; item < c->item_count; item++) {
        if (c->items[item].copies[seat].has_manifest) {
            add_copy(c, c->cluster->seats[seat], item);
        }
    }
    host_drain(c->cluster->seats[seat]->host);
}

bool item_cluster_finish(struct item_cluster *c, uint32_t item, uint64_t patience_us)
{
    struct world *world = c->cluster->world;
    uint64_t until = world->now + patience_us;
    for (uint32_t seat = 0; seat < c->cluster->count; seat++) {
        const struct item_copy *copy = &c->items[item].copies[seat];
        while (host_is_up(c->cluster->seats[seat]->host) && !c->disks[seat].is_full && copy->kept_at == 0 && !copy->is_rejected) {
            if (world->now >= until) {
                return false;
            }
            world_run(world, world->now + STEP_US);
        }
    }
    return true;
}
