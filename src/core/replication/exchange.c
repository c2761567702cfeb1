/* SPDX-License-Identifier: MIT
 *
 * See exchange.h.
 */
#include "core/replication/exchange.h"

#include "core/store/deletes/purge.h"

#define TOLD_BEHIND_MS 65000 /* at most: store_message_put_head */

void exchange_init(struct exchange *exchange, struct turn *turn, struct replica *replica, struct membership *membership)
{
    *exchange = (struct exchange){.replica = replica, .membership = membership};
    peers_init(&exchange->peers, turn, &replica->store.keys.value);
    buffer_init(&exchange->big, turn->memory);
}

void exchange_deinit(struct exchange *exchange, const struct hearsay_allocator *memory)
{
    peers_deinit(&exchange->peers, memory);
    memory_free(memory, exchange->requests.wanted);
    buffer_deinit(&exchange->big);
}

uint32_t exchange_peer_of(struct exchange *exchange, struct turn *turn, uint32_t slot)
{
    const struct members *m = &exchange->membership->members;
    if (!members_at(m, slot)->can_store) {
        return PEERS_NONE;
    }
    uint32_t peer = peers_find(&exchange->peers, members_address(m, slot));
    return peer != PEERS_NONE ? peer : peers_enter(&exchange->peers, turn, m, slot); /* memory was out, or it was only copied */
}

/* A message tells what our wall clock shows by its distance from our moment, which it cannot where the clock is ahead of that, or far behind. */
struct store_message_head exchange_head(const struct exchange *exchange, const struct turn *turn, enum store_message_kind kind)
{
    if (exchange == NULL) {
        return (struct store_message_head){.kind = kind};
    }
    const struct hlc *h = &exchange->replica->hlc;
    uint64_t now = hlc_now(h, turn->host_now), wall_ms = hlc_wall_ms(h, turn->host_now);
    bool may_wait = kind == STORE_MESSAGE_ASK || kind == STORE_MESSAGE_TELL; /* for long, and then our clock would seem to be behind */
    bool can_be_told = !may_wait && wall_ms <= hlc_ms(now) && hlc_ms(now) - wall_ms <= TOLD_BEHIND_MS;
    return (struct store_message_head){.kind = kind, .hlc = now, .wall_ms = can_be_told ? wall_ms : 0,
                                .purge_minute = (uint32_t)(hlc_ms(purge_told(exchange->replica)) / TOMBSTONES_MINUTE_MS)};
}
