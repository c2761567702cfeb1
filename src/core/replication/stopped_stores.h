/* SPDX-License-Identifier: MIT
 *
 * Finds out whether all other stores have stopped, as when a whole stack is shut down. A leave then has nobody to wait for.
 *
 * A store has stopped if its member has left, or if its host refuses connections. Silence proves nothing, because the member may only be
 * cut off. The node dials one member at a time, and goes on to the next only after a refusal.
 */
#ifndef HEARSAY_REPLICATION_STOPPED_STORES_H
#define HEARSAY_REPLICATION_STOPPED_STORES_H

#include "core/replication/exchange.h"

struct stopped_stores {
    struct exchange *exchange;
    uint32_t stream; /* 0 = nobody was dialled */
    uint32_t peer;
};

bool stopped_stores_are_all(const struct stopped_stores *s);
/* Dials the first member whose store may still run. That ends the previous attempt. */
void stopped_stores_dial(struct stopped_stores *s, struct turn *turn);
/* Returns true if the stream was ours. */
bool stopped_stores_on_refused(struct stopped_stores *s, struct turn *turn, uint32_t stream);

#endif
