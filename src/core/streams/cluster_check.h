/* SPDX-License-Identifier: MIT
 *
 * Is the other side of an exchange of our cluster? The address of a member that died may belong to another cluster a second later, and an
 * exchange of lists would join the two. A join is somebody's wish, so the other side does not ask this about it. Who wishes it asks only
 * where a member of its own was before.
 */
#ifndef HEARSAY_STREAMS_CLUSTER_CHECK_H
#define HEARSAY_STREAMS_CLUSTER_CHECK_H

#include "core/membership/push_pull.h"
#include "core/streams/streams.h"

/* Their list must name us, or the member that we asked, and have one more member in common with ours unless one side has just started. */
bool cluster_check_is_family(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes name);
/* May this request be answered, and believed? If not, the other side is told so. */
bool cluster_check_is_welcome(struct streams *s, struct turn *turn, const struct conversation *c, struct hearsay_bytes request);
/* Who of ours was at this address, if nobody is there any more; or NULL. */
const struct identity *cluster_check_former(const struct members *m, const struct hearsay_address *address);
/* Is this list, from the address of a member that is not there any more, one of our cluster? Who is alone knows nobody else to recognise it
 * by. */
bool cluster_check_is_heir(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes former);
/* Is this the list of a lone node under another name, while we have a cluster? It may be about to join a cluster of its own. */
bool cluster_check_is_lone_stranger(const struct streams *s, const struct push_pull *theirs, struct hearsay_bytes former);
/* A look has found our cluster, so a join follows on a new stream. The address may change hands while the answer is delayed, or while that
 * stream waits to connect. So the look counts for two round trips from its request. A slow link looks twice, and gets twice that time. */
void cluster_check_trust(struct streams *s, struct turn *turn, struct conversation *c);
/* Opens the exchange of a stream that has connected: a join while the last look counts, and otherwise a look. */
void cluster_check_look_or_join(struct streams *s, struct turn *turn, struct conversation *c);
/* Another cluster answers at this member's address, so the member is gone, although pings are answered: it is declared dead, counted and
 * reported. A member of ours that inherited the address is no other cluster: then only the death is reported. */
void cluster_check_note_foreign(struct streams *s, struct turn *turn, const struct identity *member);

/* The refusal of a node's own request to join. */
#define CLUSTER_CHECK_OTHER BELONGING_OTHER
#define CLUSTER_CHECK_OWN "this address leads back to this node itself"

#endif
