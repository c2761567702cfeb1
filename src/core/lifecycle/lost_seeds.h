/* SPDX-License-Identifier: MIT
 *
 * Remembers the seeds that this node has reaped as failed, so that an outage does not turn into health by lasting. Such a seed is *lost*
 * until it answers, or until somebody says that it has left. A load balancer has no name of its own, so it counts as lost under the name of
 * the member that was reaped last.
 */
#ifndef HEARSAY_LIFECYCLE_LOST_SEEDS_H
#define HEARSAY_LIFECYCLE_LOST_SEEDS_H

#include "core/lifecycle/rounds.h"

/* Call it while the member still has its slot. */
void lost_seeds_on_reap(struct rounds *r, const struct turn *turn, const struct identity *member, bool has_left);
/* A member that we no longer list has left, or was removed with force-leave. */
void lost_seeds_on_leave(struct rounds *r, struct hearsay_bytes name);
/* A lost seed stays lost when its name resolves to another address. Call it while `seed` has its former addresses. */
void lost_seeds_on_resolved(struct rounds *r, const struct turn *turn, const struct seed *seed, const struct hearsay_address *address);

/* Returns the lost member behind this address, or NULL. */
const struct identity *lost_seeds_at(const struct rounds *r, const struct hearsay_address *address);
/* Returns the name of any lost seed, or NULL. */
const char *lost_seeds_some_name(const struct rounds *r);
bool lost_seeds_in(const struct rounds *r, const struct seed_list *list);
bool lost_seeds_any(const struct rounds *r);
/* Is another member alive at the address of a seed? */
bool lost_seeds_reach_another(const struct rounds *r);
/* Does this node dial the address only because it has lost its seeds, long after the join that named it? */
bool lost_seeds_dial_unasked(const struct rounds *r, const struct hearsay_address *address);
/* Returns the next lost seed that is worth a warning, or NULL. *position starts at 0. */
const struct seed_answer *lost_seeds_next(const struct rounds *r, size_t *position);

#endif
