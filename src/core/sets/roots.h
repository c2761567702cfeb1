/* SPDX-License-Identifier: MIT
 *
 * Lets the holders of a replicated set find each other and compare their root hashes by gossip. A node that has opened a set says so in its
 * pings and acks. A member that hears this offers its own sets, so holders of overlapping ranges meet. In each round a set then sends its
 * root to a few holders.
 */
#ifndef HEARSAY_SETS_ROOTS_H
#define HEARSAY_SETS_ROOTS_H

#include "core/sets/state.h"

/* Pings the members in these slots soon, a few at a time. */
void roots_search(struct row_sets *all, struct turn *turn, uint32_t from, uint32_t end);
void roots_on_search(struct row_sets *all, struct turn *turn);
/* Offers the member the sets of which it is not a known holder. */
void roots_offer(struct row_sets *all, struct turn *turn, uint32_t slot);
/* Chooses the holders of this round. */
void roots_begin_round(struct row_set *set);
/* Sends our root to the holders that are due. */
void roots_send(struct row_set *set, struct turn *turn);
void roots_on_message(struct row_sets *all, struct turn *turn, uint32_t slot, const struct set_message *m);
/* Returns the set that a ROOT or OPEN is about, or NULL if there is none. It notes the sender as a holder, and puts that into *holder. */
struct row_set *roots_find_set(struct row_sets *all, struct turn *turn, uint32_t slot, const struct set_message *m,
                               struct set_holder **holder);

#endif
