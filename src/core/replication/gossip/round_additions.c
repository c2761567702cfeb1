/* SPDX-License-Identifier: MIT
 *
 * Lets the gossip rounds also carry what a purge of tombstones needs to know: how far each member has got.
 */
#include "core/replication/gossip/round_additions.h"

#include "core/spread/conditions.h"
#include "core/store/deletes/purge.h"

/* One round in this many also tells up to which epoch each member has all entries. Much less often, a large cluster would learn late that
 * its stores are equal, which also delays purges; more often would enlarge the rounds. */
constexpr uint32_t ROWS_EVERY_ROUNDS = 8;

static bool tells_of_others(const struct store_gossip *gossip)
{
    return gossip->rounds % ROWS_EVERY_ROUNDS == 0;
}

/* Every message of the store carries the time. */
bool round_additions_may_begin(const struct store_gossip *gossip, const struct turn *turn)
{
    return hlc_wall_ms(&gossip->replica->hlc, turn->host_now) != 0 && !gossip->exchange->membership->members.is_leaving;
}

bool round_additions_have_news(const struct store_gossip *gossip, uint32_t peer)
{
    bool awaits_purge = tells_of_others(gossip) && gossip->replica->store.tombstones > 0;
    return awaits_purge || purge_must_say(gossip->replica, gossip->peers->list[peer].digest);
}

void round_additions_on_open(const struct store_gossip *gossip, struct talk *t)
{
    if (tells_of_others(gossip) || purge_must_say(gossip->replica, gossip->peers->list[t->peer].digest)) {
        talk_rows(t, tells_of_others(gossip), gossip->rounds);
    }
}

/* A store without feeds would answer each further packet of ids with entries. */
bool round_additions_may_list_all(const struct turn *turn)
{
    return !conditions_hold(turn, WHEN_WITHOUT_FEEDS);
}
