/* SPDX-License-Identifier: MIT
 *
 * Keeps the comparison of roots in step with purges of tombstones, and with the clocks.
 */
#include "core/replication/anti_entropy/beacon_additions.h"

#include "core/replication/anti_entropy/fill.h"
#include "core/store/deletes/purge.h"

/* Epochs need the wall clock, and a purge changes the tree bit by bit. */
bool beacon_additions_may_send(const struct beacons *b, const struct turn *turn)
{
    return hlc_wall_ms(&b->exchange->replica->hlc, turn->host_now) != 0 && !purge_is_under_way(b->exchange->replica);
}

/* True for about half of all instants. It draws no random number, because the caller may not change the node. */
static bool is_odd(uint64_t now)
{
    return bytes_mix(bytes_mix(0, now), 0) >> 63 != 0; /* one multiplication gives long runs for probes that are evenly spaced */
}

/* If all wall clocks jump together, each node takes its own for wrong and keeps the former time. A usual message head cannot carry a
 * wall clock that far from the hybrid clock, so the nodes would never learn that they agree. About half of the beacons therefore carry
 * the wall clock as their timestamp. */
void beacon_additions_on_send(const struct beacons *b, const struct turn *turn, struct store_message_head *head)
{
    if (head->wall_ms == 0 && is_odd(turn->now)) {
        head->wall_ms = hlc_wall_ms(&b->exchange->replica->hlc, turn->host_now);
        head->hlc = hlc_of_ms(head->wall_ms);
    }
}

/* A node that has just started calls the last second sealed, while the writes of that second are still under way. Its first message
 * brings its sync status. */
static bool is_timely(const struct peer *p, const struct store_message *m)
{
    return !m->has_standing && (p->standing.date_ms != 0 ? m->beacon.epoch >= p->standing.reported_epoch : p->standing.is_matched);
}

void beacon_additions_on_beacon(struct beacons *b, const struct turn *turn, uint32_t peer, const struct store_message *m)
{
    const struct peer *p = &b->exchange->peers.list[peer];
    if (!p->is_foreign) {
        replica_follow_seal(b->exchange->replica, turn, m->beacon.epoch, is_timely(p, m));
    }
}

/* Another store_secret gives another tree for the same entries. */
bool beacon_additions_may_compare(const struct beacons *b, uint32_t peer)
{
    return !b->exchange->peers.list[peer].is_foreign && !purge_is_under_way(b->exchange->replica);
}

bool beacon_additions_need_fill(const struct beacons *b, const struct store_message_beacon *theirs)
{
    return fill_is_needed(b->repair, theirs);
}

/* Once all peers are known to have a delete, its tombstone may be purged. */
void beacon_additions_on_equal(struct beacons *b, const struct turn *turn, uint32_t peer, uint32_t epoch)
{
    replica_on_equal(b->exchange->replica, turn, b->exchange->peers.list[peer].digest, epoch);
}
