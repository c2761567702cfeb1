/* SPDX-License-Identifier: MIT
 *
 * A store that is almost empty skips the descent, because nearly everything differs. It asks up to three peers for whole ranges of keys
 * instead. Such a copy is called a *fill*, and runs as sessions of reconcile.c.
 */
#ifndef HEARSAY_REPLICATION_FILL_H
#define HEARSAY_REPLICATION_FILL_H

#include "core/replication/anti_entropy/reconcile.h"

#define FILL_WINDOW 4 /* open questions of one session */
#define FILL_PEERS 3  /* that are asked at once */

/* We have next to nothing beside this: then no root need be compared. */
bool fill_is_needed(const struct reconcile *repair, const struct store_message_beacon *beacon);
/* The peer has next to nothing, and not because it deleted the rest while it was away: it will ask us for everything. */
bool fill_is_expected_of(const struct reconcile *repair, uint32_t peer, const struct store_message_beacon *beacon);
bool fill_is_running(const struct reconcile *repair);
/* A node fills its store from its own site. It turns to this peer of another site only if nobody here has as much, or delivers it. */
bool fill_prefers_own_site(struct reconcile *repair, struct turn *turn, uint32_t peer, uint64_t offered);

/* Makes a new session a fill from a peer with so many entries. */
void fill_begin(struct session *s, struct turn *turn, uint64_t offered);
/* A fill of small entries needs a longer queue to keep a quick disk busy. */
bool fill_may_queue_more(const struct session *s);

/* The fill that has most still to ask for, if this peer has as much as its own. */
struct session *fill_find(const struct reconcile *repair, const struct store_message_beacon *beacon);
/* Another peer is asked for half of what waits: no value comes twice, since no range is asked for twice. */
void fill_share(struct session *from, struct session *s);

#endif
