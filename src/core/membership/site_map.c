/* SPDX-License-Identifier: MIT
 *
 * Reads each member's site from its tags, and keeps a census of the other sites. Traffic between sites is slow and often costs money, so
 * the census limits how often random choices cross a border.
 */
#include "core/membership/site_map.h"

#include "core/spread/conditions.h"

#include "core/wire/serf_message.h"

#define SITE_SEED 23 /* part of the wire format: all nodes must order the sites alike */

/* The members of each site are counted again at most this often. With much less, every join of a mass start would cause a walk through all
 * members; with much more, partners would be chosen from outdated counts. */
#define CENSUS_APART_US 1000000u

/* The addresses and hosts of members in other sites. Nodes that share a pool, as in the simulator, keep one copy of equal sets. */
struct far_set {
    struct hearsay_pool *pool;
    struct far_set *next;
    uint64_t sum; /* of the fingerprints of these members */
    uint32_t references, capacity;
    uint32_t keys[]; /* a hash set */
};

/* Caches a member's site in its identity, so that the tags are parsed only once. */
struct site_note {
    uint64_t tag;
    uint32_t site;
};

_Static_assert(offsetof(struct site_note, site) + sizeof(uint32_t) == POOL_NOTE_BYTES, "an identity has room for the note");

struct site_census {
    uint64_t taken_at, changes;
    uint32_t site_count;
    struct {
        uint32_t site, members;
    } sites[SITE_MAP_COUNTED];
    struct far_set *far;
};

void site_map_init(struct site_map *map, const char *tag)
{
    struct hearsay_bytes name = bytes_of_string(tag);
    *map = (struct site_map){.tag = name.size == 0 ? 0 : bytes_hash(name, SITE_SEED) | 1};
}

static void release_far_set(struct far_set *set)
{
    set->references--;
    if (set->references == 0) {
        LIST_UNLINK(far_set, set->pool->far_sets, set, next);
        memory_free(&set->pool->memory, set);
    }
}

void site_map_deinit(struct site_map *map, const struct hearsay_allocator *memory)
{
    if (map->census != NULL) {
        release_far_set(map->census->far);
    }
    memory_free(memory, map->census);
}

bool site_map_is_tag(const struct site_map *map, struct hearsay_bytes key)
{
    return (bytes_hash(key, SITE_SEED) | 1) == map->tag;
}

uint32_t site_map_hash(struct hearsay_bytes site)
{
    return site.size == 0 ? 0 : (uint32_t)bytes_hash(site, SITE_SEED) | 1;
}

static uint32_t read_site(const struct site_map *map, const struct identity *identity)
{
    struct reader r;
    uint32_t count = 0;
    if (!serf_tags_begin(pool_meta(identity), &r, &count)) {
        return 0;
    }

    for (; count > 0 && !r.is_bad; count--) {
        struct hearsay_bytes key = msgpack_get_raw(&r);
        struct hearsay_bytes value = msgpack_get_raw(&r);
        if (!r.is_bad && value.size > 0 && site_map_is_tag(map, key)) {
            return site_map_hash(value);
        }
    }
    return 0;
}

uint32_t site_map_site(const struct site_map *map, const struct identity *identity)
{
    void *room = map->tag == 0 ? NULL : pool_note(identity);
    struct site_note note;
    if (room == NULL) {
        return 0;
    }

    memcpy(&note, room, POOL_NOTE_BYTES);
    if (note.tag != map->tag) {
        note = (struct site_note){map->tag, read_site(map, identity)};
        memcpy(room, &note, POOL_NOTE_BYTES);
    }
    return note.site;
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

/* Returns the cell that holds the key, or the free cell where it belongs. */
static uint32_t *far_cell(struct far_set *set, uint32_t key)
{
    uint32_t at = (key >> 1) % set->capacity;
    while (set->keys[at] != 0 && set->keys[at] != key) {
        at = (at + 1) % set->capacity;
    }
    return &set->keys[at];
}

/* Returns a reference to the pool's set with this sum, and builds the set if there is none. Returns NULL if memory is out. */
static struct far_set *hold_far_set(const struct site_map *map, const struct members *m, uint64_t sum)
{
    for (struct far_set *set = m->pool->far_sets; set != NULL; set = set->next) {
        if (set->sum == sum) {
            set->references++;
            return set;
        }
    }

    uint32_t capacity = 3 * m->used;
    struct far_set *set = memory_zeros(&m->pool->memory, sizeof *set + capacity * sizeof set->keys[0]);
    if (set == NULL) {
        return NULL;
    }

    *set = (struct far_set){.pool = m->pool, .next = m->pool->far_sets, .sum = sum, .references = 1, .capacity = capacity};
    m->pool->far_sets = set;

    for (uint32_t slot = 0; slot < m->used; slot++) {
        if (members_at(m, slot)->identity != NULL && !site_map_is_near(map, m, slot)) {
            const struct hearsay_address *address = members_address(m, slot);
            uint32_t endpoint = address_key(address, address->port), host = address_key(address, 0);
            *far_cell(set, endpoint) = endpoint;
            *far_cell(set, host) = host;
        }
    }
    return set;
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
    uint32_t at = site_index(census, site);
    if (at < SITE_MAP_COUNTED && members_lives(member)) {
        if (at == census->site_count) {
            census->site_count++;
        }
        census->sites[at].site = site;
        census->sites[at].members++;
    }
}

/* False if memory is out. */
static bool take_census(struct site_census *census, const struct site_map *map, const struct members *m)
{
    uint32_t own = site_map_site(map, members_at(m, m->self)->identity);
    uint64_t sum = 0;
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct member *member = members_at(m, slot);
        members_fetch_next(m, slot);
        uint32_t site = member->identity == NULL ? own : site_map_site(map, member->identity);
        if (site != own) {
            count_far_member(census, member, site);
            sum += member->identity->fingerprint;
        }
    }

    census->far = hold_far_set(map, m, sum);
    return census->far != NULL;
}

/* Returns the census, and renews it if that is due. Without memory it returns the old one, which is NULL if there never was one. */
static struct site_census *current_census(struct site_map *map, const struct members *m, struct turn *turn)
{
    const struct site_census *old = map->census;
    if (old != NULL && (old->changes == m->changes || turn->now - old->taken_at < CENSUS_APART_US)) {
        return map->census;
    }

    struct site_census *census = memory_zeros(turn->memory, sizeof *census);
    if (census == NULL || !take_census(census, map, m)) {
        memory_free(turn->memory, census);
        turn->counters->drop_no_memory++;
        return map->census;
    }

    census->taken_at = turn->now;
    census->changes = m->changes;
    site_map_deinit(map, turn->memory);
    map->census = census;
    return census;
}

/* Members without our rings depend on random gossip. While the node hears from such members, it chooses partners in all sites alike. */
static bool are_sites_ignored(const struct turn *turn)
{
    return features_rings(turn->options) && conditions_peer_lacks(turn, LACKS_RINGS);
}

bool site_map_admits(struct site_map *map, const struct members *m, struct turn *turn, uint32_t slot, enum site_budget budget)
{
    if (map->tag == 0 || are_sites_ignored(turn) || site_map_is_near(map, m, slot)) {
        return true;
    }

    const struct site_census *census = current_census(map, m, turn);
    if (census == NULL) {
        return true;
    }

    uint32_t at = site_index(census, site_map_site(map, members_at(m, slot)->identity));
    return at == census->site_count || rng_below(turn->rng, census->sites[at].members) < budget;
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
    return census != NULL && *far_cell(census->far, address_key(address, address->port)) != 0;
}
