/* SPDX-License-Identifier: MIT
 *
 * See stopped_stores.h.
 */
#include "core/replication/stopped_stores.h"

/* A peer loses its slot half a minute after its member has failed. No leave waits for such a member. */
static bool may_run(const struct exchange *exchange, const struct peer *p)
{
    return p->slot != MEMBERS_NONE && !p->is_foreign && !p->is_refusing &&
           members_read(&exchange->membership->members, p->slot)->status != MEMBERS_STATUS_LEFT;
}

static uint32_t first_that_may_run(const struct exchange *exchange)
{
    for (uint32_t i = 0; i < exchange->peers.count; i++) {
        if (may_run(exchange, &exchange->peers.list[i])) {
            return i;
        }
    }
    return PEERS_NONE;
}

bool stopped_stores_are_all(const struct stopped_stores *s)
{
    return first_that_may_run(s->exchange) == PEERS_NONE;
}

void stopped_stores_dial(struct stopped_stores *s, struct turn *turn)
{
    if (s->stream != 0) {
        links_close(turn, s->stream);
        s->stream = 0;
    }

    s->peer = first_that_may_run(s->exchange);
    if (s->peer != PEERS_NONE) {
        const struct member *member = members_read(&s->exchange->membership->members, s->exchange->peers.list[s->peer].slot);
        s->stream = links_open(turn, MESSAGE_STORE, member->identity);
    }
}

bool stopped_stores_on_refused(struct stopped_stores *s, struct turn *turn, uint32_t stream)
{
    if (stream != s->stream) {
        return false;
    }

    s->stream = 0;
    peers_note_refusing(&s->exchange->peers, s->peer, true);
    stopped_stores_dial(s, turn);
    return true;
}
