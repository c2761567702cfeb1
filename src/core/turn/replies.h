/* SPDX-License-Identifier: MIT
 *
 * Limits the rate of corrections. A node that hears a wrong claim often answers with the right one, and the peer may answer that in turn.
 * If the two cannot agree, they would do so as fast as the network allows. So each pair of peer and subject has a token bucket.
 *
 * The table is small, and a new pair replaces the one with the same index. A node with many such peers may therefore forget a bucket.
 * But each of these peers needs only one bucket, and limits the exchange from its side.
 */
#ifndef HEARSAY_TURN_REPLIES_H
#define HEARSAY_TURN_REPLIES_H

#include "core/base/bucket.h"
#include "core/base/bytes.h"

#define REPLIES_PLACES 16
#define REPLIES_APART_US 250000U
#define REPLIES_BURST_US 2000000U

struct replies {
    struct reply_bucket {
        uint64_t pair; /* a hash of the peer's address and the subject */
        uint64_t full_at;
    } buckets[REPLIES_PLACES];
};

/* Takes a token for a correction to this peer about this member. Returns false if the pair has used up its tokens. */
static inline bool replies_take(struct replies *r, uint64_t now, const struct hearsay_address *peer, struct hearsay_bytes subject)
{
    uint64_t pair = bytes_hash(subject, bytes_hash(bytes_of(peer->bytes, peer->size), peer->port));
    struct reply_bucket *bucket = &r->buckets[pair % REPLIES_PLACES];
    if (bucket->pair != pair) {
        *bucket = (struct reply_bucket){.pair = pair};
    }

    return bucket_take(&bucket->full_at, now, REPLIES_APART_US, REPLIES_BURST_US);
}

#endif
