/* SPDX-License-Identifier: MIT
 *
 * Sites, such as zones or data centres. The option site_tag names the tag that holds a member's site. Members without that tag form one
 * site together. A node chooses random partners mostly in its own site, and counts the bytes that it sends to other sites.
 */
#ifndef HEARSAY_MEMBERSHIP_SITE_MAP_H
#define HEARSAY_MEMBERSHIP_SITE_MAP_H

#include "core/membership/members.h"

/* The sizes of this many sites are tracked, and any further site counts as small. More would make each count larger and slower. */
#define SITE_MAP_COUNTED 64

/* Limits the traffic between sites. A random choice of a member in another site of n members stands with the probability budget / n. So
 * each other site weighs at most as much as `budget` members of our own. */
enum site_budget {
    SITE_BUDGET_GOSSIP = 1,
    SITE_BUDGET_PROBES = 5,
    SITE_BUDGET_SPARSE_PROBES = 2 * SITE_BUDGET_PROBES /* with unreachable_ms, only every second probe is a random choice */
};

struct site_census;

struct site_map {
    uint64_t tag;               /* a hash of the tag's name; 0 = there are no sites */
    struct site_census *census; /* at most a second behind the member list; NULL = none yet */
};

void site_map_init(struct site_map *map, const char *tag);
void site_map_deinit(struct site_map *map, const struct hearsay_allocator *memory);

bool site_map_is_tag(const struct site_map *map, struct hearsay_bytes key);
/* A hash of the name of a site. It is 0 only for the empty name. */
uint32_t site_map_hash(struct hearsay_bytes site);
/* A hash of the member's site. It is 0 if the member has none. */
uint32_t site_map_site(const struct site_map *map, const struct identity *identity);
/* Is the member in this node's site? */
bool site_map_is_near(const struct site_map *map, const struct members *m, uint32_t slot);

/* Is this a living member of another site? The slot may be MEMBERS_NONE. */
static inline bool site_map_is_remote(const struct site_map *map, const struct members *m, uint32_t slot)
{
    return map->tag != 0 && slot != MEMBERS_NONE && members_is_living(m, slot) && !site_map_is_near(map, m, slot);
}

/* Decides at random whether a choice may fall on this member. A small site is always admitted, so that other sites watch its members. */
bool site_map_admits(struct site_map *map, const struct members *m, struct turn *turn, uint32_t slot, enum site_budget budget);
/* As members_choose, within the budget for gossip. */
uint32_t site_map_choose(struct site_map *map, const struct members *m, struct turn *turn, uint32_t k, members_filter passes,
                         const void *context, uint32_t *slots);
/* Is a member of another site at this address? With port 0: on this host? */
bool site_map_is_far(struct site_map *map, const struct members *m, struct turn *turn, const struct hearsay_address *address);

#endif
