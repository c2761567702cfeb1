/* SPDX-License-Identifier: MIT
 *
 * See fill.h.
 */
#include "core/replication/anti_entropy/fill.h"

#include "core/replication/anti_entropy/session.h"
#include "core/store/deletes/purge.h"

#define FILL_RATIO 8 /* who has so many times less asks for ranges */
#define FILL_LEAST 64
#define FILL_BYTES (256u << 10)
#define FILL_RANGES 16
#define FILL_PENDING_MAX 49152 /* writes that wait for our disk */

/* An almost empty node waits this long for the members of its site to report their number of keys. With much less, it would copy the store
 * from another site needlessly; with much more, a site's first store would start late. */
#define NEAR_UNKNOWN_US 2000000U

/* It waits this long for the copy to begin from a member of its site that has enough keys. With much less, a busy neighbour would cause a
 * copy between sites; with much more, a stuck one would keep the node unready. */
#define NEAR_PATIENCE_US 10000000U

bool fill_is_needed(const struct reconcile *repair, const struct store_message_beacon *beacon)
{
    if (replica_is_blank(repair->replica)) { /* its tree takes seconds to have a root to compare */
        return beacon->count > 0;
    }
    return beacon->count >= FILL_LEAST && repair->replica->store.index.count < beacon->count / FILL_RATIO;
}

bool fill_is_expected_of(const struct reconcile *repair, uint32_t peer, const struct store_message_beacon *beacon)
{
    uint64_t ours = repair->replica->store.merkle.count;
    bool has_few = beacon->count >= FILL_LEAST && ours / FILL_RATIO > beacon->count;
    bool has_none = beacon->count == 0 && ours > FILL_LEAST;
    return has_none || (has_few && !purge_was_away(repair->replica, repair->peers->list[peer].digest));
}

bool fill_is_running(const struct reconcile *repair)
{
    const struct session *s = repair->sessions;
    while (s != NULL && !s->is_filling) {
        s = s->next;
    }
    return s != NULL;
}

static bool is_near_member(const struct members *m, uint32_t slot, const void *sites)
{
    return members_is_other_alive(m, slot, NULL) && site_map_is_near(sites, m, slot);
}

/* Traffic between sites is slow and often billed. If no nearby member starts to deliver in time, the node accepts a remote one. */
bool fill_prefers_own_site(struct reconcile *repair, struct turn *turn, uint32_t peer, uint64_t offered)
{
    const struct exchange *e = repair->exchange;
    if (!exchange_is_remote(e, peer)) {
        return false;
    }
    if (repair->deferred_at == 0) {
        repair->deferred_at = turn->now;
    }

    uint64_t waited_us = turn->now - repair->deferred_at;
    for (uint32_t i = 0; i < e->peers.count; i++) {
        bool has_enough = e->peers.list[i].standing.reported.keys >= offered - offered / FILL_RATIO;
        if (has_enough && exchange_is_up(e, i) && !exchange_is_remote(e, i)) {
            return waited_us < NEAR_PATIENCE_US || fill_is_running(repair);
        }
    }

    /* A member of our site may not have told yet what it holds. */
    return waited_us < NEAR_UNKNOWN_US &&
           members_choose(&e->membership->members, turn->rng, 1, is_near_member, &e->membership->sites, &(uint32_t){0}) == 1;
}

static void ask_for_ranges(struct session *s, struct turn *turn)
{
    struct talk t;
    s->is_filling = true;
    for (uint64_t i = FILL_RANGES; i-- > 0;) { /* on a stack: the first goes first */
        struct store_message_range range = {i * (UINT64_MAX / FILL_RANGES + 1),
                                            i * (UINT64_MAX / FILL_RANGES + 1) + UINT64_MAX / FILL_RANGES, FILL_BYTES};
        if (session_begin_asks(&t, s, turn)) {
            talk_range(&t, &range);
            talk_end(&t, true);
        }
    }
}

void fill_begin(struct session *s, struct turn *turn, uint64_t offered)
{
    uint64_t most = turn->options->store_entries_max;
    s->offered = offered;
    index_expect(&s->repair->replica->store.index, offered < most ? offered : most);
    ask_for_ranges(s, turn);
}

bool fill_may_queue_more(const struct session *s)
{
    const struct batches *queue = &s->repair->replica->batches;
    return s->is_filling && queue->count <= FILL_PENDING_MAX && queue->bytes < BATCHES_BYTES_MAX / 2;
}

struct session *fill_find(const struct reconcile *repair, const struct store_message_beacon *beacon)
{
    struct session *most = NULL;
    for (struct session *s = repair->sessions; s != NULL; s = s->next) {
        bool is_rich = s->is_filling && s->waiting_count > 1 && beacon->count >= s->offered - s->offered / FILL_RATIO;
        most = is_rich && (most == NULL || s->waiting_count > most->waiting_count) ? s : most;
    }
    return most;
}

void fill_share(struct session *from, struct session *s)
{
    s->is_filling = true;
    s->offered = from->offered;
    for (struct question **at = &from->waiting; *at != NULL && (*at)->next != NULL;) {
        at = &(*at)->next;
        struct question *moved = *at;
        *at = moved->next;
        from->waiting_count--;
        from->asked_bytes -= moved->size;
        s->asked_bytes += moved->size;
        moved->next = s->waiting;
        s->waiting = moved;
        s->waiting_count++;
    }
}
