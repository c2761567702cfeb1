/* SPDX-License-Identifier: MIT
 *
 * Queries: each heard once, told on whatever its filters say, acknowledged and handed to the host if they mean us; what we answer, straight to who
 * asks and through relays; and queries of our own, with who has acknowledged and who has answered, each once, until the time is over. There are
 * three kinds of those: the user's, those about keys (over as soon as everybody has answered), and the one that decides to whom a disputed name
 * belongs. A ring of the last event_buffer Lamport times recognises what was heard before.
 * Reference: serf serf.go (Query, handleQuery, resolveNodeConflict), query.go, keymanager.go.
 */
#ifndef HEARSAY_SERF_QUERIES_H
#define HEARSAY_SERF_QUERIES_H

#include "core/serf/lamport.h"
#include "core/membership/claims.h"
#include "core/wire/serf_message.h"
#include <hearsay/hearsay.h>

enum query_kind { QUERY_USER, QUERY_KEYS, QUERY_CONFLICT };

struct history;
struct repair_reminder;
struct own_query;
struct kept_query;

struct query_slot {
    uint64_t ltime;
    uint32_t *ids;
    uint32_t count, capacity;
};

struct queries {
    struct lamport clock;
    uint64_t least;
    struct query_slot *slots; /* NULL until the first query */
    uint32_t slot_count;
    uint32_t own_count, last_ticket;
    struct own_query *own; /* under way */
    /* Our name, while somebody else has it too: streams/dispute.c finds out. */
    struct {
        bool is_there;    /* it answers to our name */
        uint32_t against; /* members in whose lists our name is the other's: votes, too, since not all may answer who is no member */
    } rival;
    struct kept_query *kept; /* of others, which the host may answer until their time is over */
    uint32_t kept_count;
    uint64_t last_handle;
    uint64_t reminders_at, internal_reminders_at; /* buckets */
};

void queries_init(struct queries *q, struct turn *turn);
void queries_deinit(struct queries *q, const struct hearsay_allocator *memory);

/* True when the query is new. *is_for_us: its filters mean us; then its receipt is acknowledged, if it asks for that. */
bool queries_receive(struct queries *q, struct turn *turn, const struct membership *b, const struct serf_query *query, bool *is_for_us);
/* Hands a kept query to the host. */
void queries_deliver(struct turn *turn, const struct serf_query *query, uint64_t handle);

#define RELAYS_AROUND_CUT 2 /* Serf may choose the asker as one of them */

/* Returns how many relays a reply takes. slot: the other end, or MEMBERS_NONE for all members. */
static inline uint8_t queries_relay_factor(const struct membership *b, uint32_t slot, uint8_t wanted)
{
    return wanted < RELAYS_AROUND_CUT && b->needs_relay != NULL && b->needs_relay(b->members.context, slot) ? RELAYS_AROUND_CUT : wanted;
}

#endif
