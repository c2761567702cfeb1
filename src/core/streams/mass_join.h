/* SPDX-License-Identifier: MIT
 *
 * Keeps a mass join cheap. When many nodes join through one seed, its list tells each of them about all others. The seed flags the mass
 * join in its answer, and the newcomer starts a quiet period (the lull): it relays no joins, probes nobody, and exchanges lists only with
 * the seed. It polls the seed until the joins are over, fetches the list, and leaves the others time to do the same. Earlier members go on
 * as usual.
 *
 * Differs: in memberlist every node gossips every join. On shared processors the delayed acks then cause suspicions, which cause more load.
 */
#ifndef HEARSAY_STREAMS_MASS_JOIN_H
#define HEARSAY_STREAMS_MASS_JOIN_H

#include "core/turn/turn.h"

struct mass_join {
    uint32_t joins;               /* through this node, in quick succession */
    uint64_t began_at, joined_at; /* the first and the last of them */
    uint64_t lull_limit_at;       /* no seed can prolong our lull beyond this; 0 = there was none */
};

/* The seed's side. */
void mass_join_on_request(struct mass_join *m, const struct turn *turn);
bool mass_join_is_under_way(const struct mass_join *m, const struct turn *turn);

/* The newcomer's side. Only the first join of a node begins a lull. */
void mass_join_begin_lull(struct mass_join *m, struct turn *turn);
/* Extends the lull because the seed has answered. Does nothing outside a lull. */
void mass_join_prolong_lull(const struct mass_join *m, struct turn *turn);
/* True during our lull and for 20 s after it. */
bool mass_join_was_lately(const struct turn *turn);

#endif
