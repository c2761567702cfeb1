/* SPDX-License-Identifier: MIT
 *
 * See reach.h.
 */
#include "sim/search/reach.h"

#include "sim/world/network.h"

#include <stdlib.h>

#define NEVER UINT64_MAX

struct reach_host {
    uint64_t well_since;
    uint64_t *linked_since; /* by the number of each earlier host */
    uint32_t life;
};

void reach_deinit(struct reach *r)
{
    for (uint32_t i = 0; i < r->count; i++) {
        free(r->hosts[i].linked_since);
    }
    free(r->hosts);
}

static void note(uint64_t *since, bool holds, uint64_t now)
{
    if (!holds) {
        *since = NEVER;
    } else if (*since == NEVER) {
        *since = now;
    }
}

static bool is_as_good(const struct link *link, const struct link *usual)
{
    bool is_lossier = link->loss > usual->loss || link->burst_every_us > 0 || link->bytes_per_second > 0;
    return !is_lossier && link->latency_us <= usual->latency_us && link->jitter_us <= usual->jitter_us && link->reordering == 0;
}

static bool is_well(const struct seat *seat)
{
    const struct host *host = seat->host;
    const struct link *usual = &seat->cluster->options.world.link;
    bool runs = host->state == HOST_RUNNING && !seat->has_left && !host->is_blocked && !host->is_starved;
    bool is_online = !host->is_flapping && host->mute == 0 && host->deaf == 0;
    return runs && is_online && is_as_good(&host->world->options.link, usual) && (host->link == NULL || is_as_good(host->link, usual));
}

void reach_update_hosts(struct reach *r)
{
    for (; r->count < r->cluster->count; r->count++) {
        uint64_t *linked_since = world_resize(NULL, (r->count + 1) * sizeof *linked_since);
        for (uint32_t i = 0; i <= r->count; i++) {
            linked_since[i] = NEVER;
        }
        r->hosts = world_resize(r->hosts, (r->count + 1) * sizeof *r->hosts);
        r->hosts[r->count] = (struct reach_host){.well_since = NEVER, .linked_since = linked_since};
    }
    for (uint32_t i = 0; i < r->count; i++) {
        const struct seat *seat = r->cluster->seats[i];
        struct reach_host *h = &r->hosts[i];
        if (h->life != seat->host->life || seat->host->clock_set_at > h->well_since) {
            h->well_since = NEVER;
        }
        h->life = seat->host->life;
        note(&h->well_since, is_well(seat), r->cluster->world->now);
    }
}

static bool is_open(const struct host *from, const struct host *to)
{
    return !network_is_cut(from, to) && !network_is_barred(from, to);
}

void reach_update_paths(struct reach *r)
{
    reach_update_hosts(r);
    for (uint32_t i = 0; i < r->count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            const struct host *a = r->cluster->seats[i]->host, *b = r->cluster->seats[k]->host;
            note(&r->hosts[i].linked_since[k], is_open(a, b) && is_open(b, a), r->cluster->world->now);
        }
    }
}

static bool is_old(const struct reach *r, uint64_t since)
{
    return since != NEVER && r->cluster->world->now - since >= REACH_SETTLED_US;
}

static bool has_been_well(const struct reach *r, const struct seat *seat)
{
    if (seat->number >= r->count) {
        return false;
    }
    const struct reach_host *h = &r->hosts[seat->number];
    return h->life == seat->host->life && is_well(seat) && is_old(r, h->well_since);
}

bool reach_is_settled(const struct reach *r, const struct seat *a, const struct seat *b)
{
    if (!has_been_well(r, a) || !has_been_well(r, b)) {
        return false;
    }
    return is_old(r, a->number > b->number ? r->hosts[a->number].linked_since[b->number] : r->hosts[b->number].linked_since[a->number]);
}
