/* SPDX-License-Identifier: MIT
 *
 * The formats of dskit, which Loki, Mimir and Tempo gossip: KeyValuePair (kv/memberlist/kv.proto) and the ring's Desc (ring/ring.proto).
 * A state is a series of pairs, and an update is one pair. This file only reads; rings.h keeps and judges.
 */
#ifndef HEARSAY_CLI_DSKIT_H
#define HEARSAY_CLI_DSKIT_H

#include "core/base/cursor.h"

#define DSKIT_RING_BYTES_MAX (32U << 20) /* of one ring, after decompression */
#define DSKIT_TEXT 128                   /* longer names are cut */

struct dskit_pair {
    struct hearsay_bytes key, value, codec;
    bool is_deleted;
};

enum dskit_state { DSKIT_ACTIVE, DSKIT_LEAVING, DSKIT_PENDING, DSKIT_JOINING, DSKIT_LEFT, DSKIT_UNKNOWN };

/* One entry of a ring. Its texts are safe to show. */
struct dskit_instance {
    char name[DSKIT_TEXT], address[DSKIT_TEXT], zone[DSKIT_TEXT];
    int64_t heartbeat_s; /* Unix time, not negative */
    enum dskit_state state;
    uint32_t tokens;
};

/* False if the bytes are no pair with a key and a codec. */
bool dskit_read_pair(struct hearsay_bytes bytes, struct dskit_pair *pair);
/* Takes the next pair of a state. False at its end, or if it is not dskit's (is_bad). */
bool dskit_next_pair(struct reader *state, struct dskit_pair *pair);
/* Is the value a ring that is still in use? */
bool dskit_is_ring(const struct dskit_pair *pair);
/* Calls `take` for each instance. A ring that is damaged or too large gives false, and no call. */
bool dskit_read_ring(struct hearsay_bytes value, void (*take)(void *context, const struct dskit_instance *instance), void *context);
/* "ACTIVE", as on the products' ring pages. */
const char *dskit_state_text(enum dskit_state state);
/* A member's name without the random suffix that dskit adds at each start. By default its ring instances have this name. */
struct hearsay_bytes dskit_host_name(const char *member);

#endif
