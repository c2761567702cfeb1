/* SPDX-License-Identifier: MIT
 *
 * The id of the cluster, and the trial of a node whose key or label has changed (doc/cluster.md). Only such a node compares ids. To refuse
 * every other id would keep the islands of a cold start apart; to refuse every change would lock out a host that missed a key rotation.
 */
#ifndef HEARSAY_STREAMS_BELONGING_H
#define HEARSAY_STREAMS_BELONGING_H

#include "core/turn/turn.h"
#include "core/wire/message.h"
#include <hearsay/cluster.h>

#define BELONGING_EVICTED "this node was evicted"
#define BELONGING_OTHER "this is another cluster"
#define BELONGING_UNDECIDED "a node with a new key or label has not found its cluster yet"
#define BELONGING_NETWORK "the address is outside allowed_networks"

struct belonging {
    struct hearsay_cluster cluster;
    bool is_changed; /* members should hear of the new id */
    bool is_out;     /* the node was evicted, and has said goodbye */
    char data[256];  /* what is on trial; empty = nothing */
    char objection[400];
};

static inline bool belonging_is_on_trial(const struct belonging *b)
{
    return b->cluster.belonging >= HEARSAY_TRIAL_LOOKING;
}

/* The node believes nothing that it hears, and exchanges no data. */
static inline bool belonging_is_closed(const struct belonging *b)
{
    return belonging_is_on_trial(b) || b->is_out;
}

void belonging_sign(const struct belonging *b, struct message_push_pull_header *header, bool is_request);
/* Lists are merged with the sender of this header. That ends a trial. */
void belonging_meet(struct belonging *b, const struct message_push_pull_header *theirs);
/* Returns why a request on a stream is refused, or NULL. */
const char *belonging_judge_request(struct belonging *b, struct turn *turn, const struct hearsay_address *from,
                                    struct hearsay_bytes request);
/* On trial: takes note of the id in the answer to a look. is_former: only the snapshot has this address. */
void belonging_hear(struct belonging *b, const struct message_push_pull_header *theirs, const struct hearsay_address *from, bool is_former);
/* Returns why the sender of that answer may not be joined, or NULL. */
const char *belonging_judge_answer(const struct belonging *b, const struct message_push_pull_header *theirs, bool is_former);

#endif
