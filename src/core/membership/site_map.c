/* SPDX-License-Identifier: MIT
 *
 * See site_map.h.
 */
#include "core/membership/site_map.h"

#include "core/wire/serf_message.h"

#define SITE_SEED 23 /* part of the wire format: all nodes must order the sites alike */
#define CENSUS_APART_US 1000000u

struct site_census {
    uint64_t taken_at, changes;
    uint32_t site_count, capacity;
    struct {
        uint32_t site, members;
    } sites[SITE_MAP_COUNTED];
    uint32_t far[]; /* a hash set: the addresses and hosts of members in other sites */
};

void site_map_init(struct site_map *map, const char *tag)
{
    struct hearsay_bytes name = bytes_of_string(tag);
    *map = (struct site_map){.tag = name.size == 0 ? 0 : bytes_hash(name, SITE_SEED) | 1};
}

void site_map_deinit(struct site_map *map, const struct hearsay_allocator *memory)
{
    memory_free(memory, map->census);
}

bool site_map_is_tag(const struct site_map *map, struct hearsay_bytes key)
{
    return (bytes_hash(key, SITE_SEED) | 1) == map->tag;
}

uint32_t site_map_site(const struct site_map *map, const struct identity *identity)
{
    struct reader r;
    uint32_t count = 0;
    if (map->tag == 0 || !serf_tags_begin(pool_meta(identity), &r, &count)) {
        return 0;
    }
    for (; count > 0 && !r.is_bad; count--) {
        struct hearsay_bytes key = msgpack_get_raw(&r);
        struct hearsay_bytes value = msgpack_get_raw(&r);
        if (!r.is_bad && value.size > 0 && site_map_is_tag(map, key)) {
            return (uint32_t)bytes_hash(value, SITE_SEED) | 1;
        }
    }
    return 0;
}

bool site_map_is_near(const struct site_map *map, const struct members *m, uint32_t slot)
{
    return site_map_site(map, members_at(m, slot)->identity) == site_map_site(map, members_at(m, m->self)->identity);
}

static uint32_t address_key(const struct hearsay_address *address, uint16_t port)
{
    struct hearsay_address normal = address_normal(address);
    return (uint32_t)bytes_hash(bytes_of(normal.bytes, normal.size), port) | 1;
}

/* Where the key stands, or would stand. */
static uint32_t *far_cell(struct site_census *census, uint32_t key)
{
    uint32_t at = (key >> 1) % census->capacity;
    while (census->far[at] != 0 && census->far[at] != key) {
        at = (at + 1) % census->capacity;
    }
    return &census->far[at];
}

static uint32_t site_index(const struct site_census *census, uint32_t site)
{
    uint32_t at = 0;
    while (at < census->site_count && census->sites[at].site != site) {
        at++;
    }
    return at;
}

static void count_far_member(struct site_census *census, const struct member *member, uint32_t site)
{
    const struct hearsay_address *address = &member->identity->address;
    uint32_t place = address_key(address, address->port), host = address_key(address, 0), at = site_index(census, site);
    *far_cell(census, place) = place;
    *far_cell(census, host) = host;
    if (at < SITE_MAP_COUNTED && members_lives(member)) {
        census->site_count += at == census->site_count;
        census->sites[at].site = site;
        census->sites[at].members++;
    }
}

/* NULL only if memory was out from the start. */
static struct site_census *current_census(struct site_map *map, const struct members *m, struct turn *turn)
{
    if (map->census != NULL && (map->census->changes == m->changes || turn->now - map->census->taken_at < CENSUS_APART_US)) {
        return map->census;
    }
    uint32_t capacity = 3 * m->used, own = site_map_site(map, members_at(m, m->self)->identity);
    struct site_census *census = memory_zeros(turn->memory, sizeof *census + capacity * sizeof census->far[0]);
    if (census == NULL) {
        turn->counters->drop_no_memory++;
        return map->census;
    }
    census->taken_at = turn->now;
    census->changes = m->changes;
    census->capacity = capacity;
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct member *member = members_at(m, slot);
        uint32_t site = member->identity == NULL ? own : site_map_site(map, member->identity);
        if (site != own) {
            count_far_member(census, member, site);
        }
    }
    memory_free(turn->memory, map->census);
    map->census = census;
    return census;
}

bool site_map_admits(struct site_map *map, const struct members *m, struct turn *turn, uint32_t slot, enum site_budget budget)
{
    if (map->tag == 0 || turn->now < map->ignored_until || site_map_is_near(map, m, slot)) {
        return true;
    }
    const struct site_census *census = current_census(map, m, turn);
    uint32_t at = census == NULL ? 0 : site_index(census, site_map_site(map, members_at(m, slot)->identity));
    return census == NULL || at == census->site_count || rng_below(turn->rng, census->sites[at].members) < budget;
}

struct site_choice {
    struct site_map *map;
    struct turn *turn;
    members_filter passes;
    const void *context;
};

static bool passes_and_is_admitted(const struct members *m, uint32_t slot, const void *context)
{
    const struct site_choice *choice = context;
    return choice->passes(m, slot, choice->context) && site_map_admits(choice->map, m, choice->turn, slot, SITE_BUDGET_GOSSIP);
}

uint32_t site_map_choose(struct site_map *map, const struct members *m, struct turn *turn, uint32_t k, members_filter passes,
                         const void *context, uint32_t *slots)
{
    struct site_choice choice = {map, turn, passes, context};
    uint32_t count = map->tag == 0 ? 0 : members_choose(m, turn->rng, k, passes_and_is_admitted, &choice, slots);
    return count > 0 ? count : members_choose(m, turn->rng, k, passes, context, slots);
}

bool site_map_is_far(struct site_map *map, const struct members *m, struct turn *turn, const struct hearsay_address *address)
{
    struct site_census *census = map->tag == 0 ? NULL : current_census(map, m, turn);
    return census != NULL && *far_cell(census, address_key(address, address->port)) != 0;
}
