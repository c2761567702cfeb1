/* SPDX-License-Identifier: MIT
 *
 * See fill.h.
 */
#include "core/replication/anti_entropy/fill.h"

#include "core/replication/anti_entropy/fill_source.h"
#include "core/replication/anti_entropy/session.h"
#include "core/store/deletes/purge.h"

#define FILL_RATIO 8 /* who has so many times less asks for ranges */
#define FILL_LEAST 64
#define FILL_BYTES (256u << 10)
#define FILL_RANGES 16
#define FILL_PENDING_MAX 49152 /* writes that wait for our disk */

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

bool fill_prefers_own_site(struct reconcile *repair, struct turn *turn, uint32_t peer, uint64_t offered)
{
    const struct exchange *e = repair->exchange;
    if (!exchange_is_remote(e, peer)) {
        return false;
    }
    if (repair->deferred_at == 0) {
        repair->deferred_at = turn->now;
    }
    return fill_source_is_near(e, turn, offered - offered / FILL_RATIO, turn->now - repair->deferred_at, fill_is_running(repair));
}

static void ask_for_ranges(struct session *s, struct turn *turn)
{
    struct store_message_session session;
    struct talk t;
    s->is_filling = true;
    for (uint64_t i = FILL_RANGES; i-- > 0;) { /* on a stack: the first goes first */
        struct store_message_range range = {i * (UINT64_MAX / FILL_RANGES + 1),
                                            i * (UINT64_MAX / FILL_RANGES + 1) + UINT64_MAX / FILL_RANGES, FILL_BYTES};
        if (session_begin_asks(&t, s, turn, &session)) {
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
