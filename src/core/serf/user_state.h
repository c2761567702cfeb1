/* SPDX-License-Identifier: MIT
 *
 * Serf's share of a push/pull: clocks, who left, the times of everybody's last intent, recent events. Reference: serf delegate.go
 * (LocalState, MergeRemoteState).
 */
#ifndef HEARSAY_SERF_USER_STATE_H
#define HEARSAY_SERF_USER_STATE_H

#include "core/serf/events/events.h"
#include "core/serf/broadcasts.h"
#include "core/serf/presence.h"
#include "core/serf/queries/queries.h"

struct serf {
    struct presence presence;
    struct events events;
    struct queries queries;
    struct history histories[HISTORY_KINDS];
    struct sketch sketch; /* of all three */
    struct keyring *keyring;
    struct broadcasts broadcasts; /* plain personality */
    uint64_t restored_life; /* the last one that the host has restored */
    uint64_t join_query_time; /* the query clock after the first merge */
};

static inline bool user_state_has_merged(const struct serf *s)
{
    return s->histories[HISTORY_EVENTS].start.has_merged;
}

/* Appends our state. False when memory is out. */
bool user_state_write(const struct serf *s, const struct membership *b, const struct turn *turn, struct buffer *out);
/* What a merge does with the events from before it. */
enum user_state_past {
    USER_STATE_USUAL,  /* a newcomer skips them; a member gets what it has missed */
    USER_STATE_ADMIT,  /* a lone node joins us, so it is the newcomer */
    USER_STATE_REPLAY
};

/* Merges the state that came from there. False when malformed (nothing was merged). */
bool user_state_merge(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes state,
                      const struct hearsay_address *from, enum user_state_past past);
/* Another member has joined. */
void user_state_on_company(struct serf *s, const struct turn *turn);
/* A former run became a member at this host time. */
void user_state_restore(struct serf *s, int64_t joined_at);
/* So much time may have passed that the host's clock has not counted. */
void user_state_on_lost_time(struct serf *s, uint64_t ms);

#endif
