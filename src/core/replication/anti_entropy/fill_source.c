/* SPDX-License-Identifier: MIT
 *
 * Makes an almost empty node prefer its own site when it copies the whole store, because traffic between sites is slow and often billed. If
 * no nearby member starts to deliver in time, the node accepts a remote one.
 */
#include "core/replication/anti_entropy/fill_source.h"

/* An almost empty node waits this long for the members of its site to report their number of keys. With much less, it would copy the store
 * from another site needlessly; with much more, a site's first store would start late. */
#define NEAR_UNKNOWN_US 2000000U

/* It waits this long for the copy to begin from a member of its site that has enough keys. With much less, a busy neighbour would cause a
 * copy between sites; with much more, a stuck one would keep the node unready. */
#define NEAR_PATIENCE_US 10000000U

static bool is_near_member(const struct members *m, uint32_t slot, const void *sites)
{
    return members_is_other_alive(m, slot, NULL) && site_map_is_near(sites, m, slot);
}

bool fill_source_is_near(const struct exchange *e, struct turn *turn, uint64_t keys, uint64_t waited_us, bool is_under_way)
{
    for (uint32_t i = 0; i < e->peers.count; i++) {
        bool has_enough = e->peers.list[i].standing.reported.keys >= keys;
        if (has_enough && exchange_is_up(e, i) && !exchange_is_remote(e, i)) {
            return waited_us < NEAR_PATIENCE_US || is_under_way;
        }
    }

    /* A member of our site may not have told yet what it holds. */
    return waited_us < NEAR_UNKNOWN_US &&
           members_choose(&e->membership->members, turn->rng, 1, is_near_member, &e->membership->sites, &(uint32_t){0}) == 1;
}
