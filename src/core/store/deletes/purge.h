/* SPDX-License-Identifier: MIT
 *
 * Purging: what the table of tombstones.c means for the store of this node, and for what goes to and comes from a peer. The exchange calls it
 * with the peer's digest (that of its name, the origin of its writes) and the purge line the peer told with the very message.
 */
#ifndef HEARSAY_STORE_PURGE_H
#define HEARSAY_STORE_PURGE_H

#include "core/store/replica.h"

#define PURGE_AT_ONCE 512 /* tombstones that go in one turn */

/* Are more of them to go? Then nothing that is said about our tree holds for the others'. */
static inline bool purge_is_under_way(const struct replica *s)
{
    return s->tombstones.purging != 0;
}

/* The line to tell with every message; 0 while we are new here: what we lack then says nothing. */
uint64_t purge_told(const struct replica *s);
/* A peer that is alive and holds the store; every few seconds, of each. */
void purge_see(struct replica *s, const struct turn *turn, uint64_t peer);
/* A peer's message tells its line; before anything else of the message is looked at. */
void purge_hear(struct replica *s, struct turn *turn, uint64_t peer, uint64_t line);
/* In a message whose beacon was found equal at `equal`: `member` has all that the peer has up to epoch. Whether we are equal or
 * not, a row about the peer itself says in which epoch it came with nothing. */
void purge_on_row(struct replica *s, uint64_t peer, uint32_t equal, uint64_t member, uint32_t epoch);
/* Were we last equal before the purge line? Then tombstones that would tell what was deleted since may be gone. */
bool purge_was_away(const struct replica *s, uint64_t peer);
/* The peer should hear of us in every round: we have not met in this life, or not since the purge line. */
bool purge_must_say(const struct replica *s, uint64_t peer);
/* It was gone, and may be back with nothing: it must say so. */
void purge_on_absence(struct replica *s, uint64_t peer);
/* The member has failed, left or restarted, so a copy of its disk may come back (absences.h). */
void purge_on_departure(struct replica *s, const struct turn *turn, uint64_t peer);
/* A member's disk is full or hangs, so it has missed deletes. */
void purge_on_stuck_disk(struct replica *s, const struct turn *turn);
/* May this entry of a peer be taken? No, counted: a note shows that it was deleted, or it is a tombstone that we have purged. */
bool purge_may_take(struct replica *s, struct turn *turn, uint64_t peer, uint64_t line, uint64_t place, const struct hearsay_entry *entry);
/* The replica's timer. Continues the purge, then does what else is due. */
void purge_on_timer(struct replica *s, struct turn *turn);

#endif
