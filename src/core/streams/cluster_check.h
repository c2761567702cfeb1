/* SPDX-License-Identifier: MIT
 *
 * Checks that the other side of a state sync belongs to our cluster. The address of a dead member may pass to another cluster a second
 * later, and a sync would then merge the two clusters.
 *
 * A node that answers a join skips the comparison of lists, because somebody asked for that join. The joining node compares them only if
 * one of its own members had the address before. It does so with a look: it fetches the other list without sending its own.
 */
#ifndef HEARSAY_STREAMS_CLUSTER_CHECK_H
#define HEARSAY_STREAMS_CLUSTER_CHECK_H

#include "core/membership/push_pull.h"
#include "core/streams/streams.h"

/* Is this the list of our cluster? It must hold `name` (this node, or the member that we asked), and share one more member with our list,
 * unless one side has met nobody yet. A member whose generation we know is proof enough, even `name` itself. */
bool cluster_check_is_family(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes name);
/* May we answer and merge this request? If not, the function sends the refusal. */
bool cluster_check_is_welcome(struct streams *s, struct turn *turn, const struct conversation *c, struct hearsay_bytes request);
/* Returns the member of ours that had this address, or NULL if none had it or a living member has it now. */
const struct identity *cluster_check_former(const struct members *m, const struct hearsay_address *address);
/*
 * Does this list, which comes from the address of the member `former`, belong to our cluster? A node that is alone has no other members to
 * compare, so it goes by the names that it remembers.
 */
bool cluster_check_is_heir(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes former);
/* Is this the list of a lone node under another name, while we have a cluster? That node may be about to join a different cluster. */
bool cluster_check_is_lone_stranger(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes former);
/*
 * Starts the join on a new stream after a look has found our cluster. The address may pass to another node while the answer is delayed, or
 * while that stream connects. So the look is valid for two round trips from its request. On a slow link the node looks twice, and allows
 * twice the measured time.
 */
void cluster_check_trust(struct streams *s, struct turn *turn, struct conversation *c);
/* Opens the exchange on a stream that has connected: a join while the last look is valid, and otherwise a look. */
void cluster_check_look_or_join(struct streams *s, struct turn *turn, struct conversation *c);
/*
 * Declares a member dead because another cluster answers at its address, even if pings get acks. It counts and reports the foreign cluster.
 * If one of our own members has taken over the address, it reports only the death.
 */
void cluster_check_note_foreign(struct streams *s, struct turn *turn, const struct identity *member);

/* The text with which a node refuses its own request to join. */
#define CLUSTER_CHECK_OWN "this address leads back to this node itself"

#endif
