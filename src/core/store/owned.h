/* SPDX-License-Identifier: MIT
 *
 * Keys that belong to a node: "_service/NODE/ID" is written by NODE alone. Whoever claims such a key for another is refused where entries
 * are taken in, and the owner, when it hears of it, says it again with a newer version, as SWIM refutes a suspicion. Who is gone can say
 * nothing more: then anybody may delete. It trusts the version's origin, as all of the store does; who has the cluster's secret can forge
 * that too.
 *
 * An owner that runs without a store cannot delete its keys. A node that has just heard so from the owner itself may delete them in its
 * name. The others, of any release, then take the delete without having to know that too.
 */
#ifndef HEARSAY_STORE_OWNED_H
#define HEARSAY_STORE_OWNED_H

#include "core/membership/members.h"
#include "core/store/replica.h"

#define OWNED_PREFIX "_service/"

struct owned {
    uint64_t refute_at; /* attended time before which no further claim is refuted */
};

static inline bool owned_is_key(struct hearsay_bytes key)
{
    return bytes_begin_with(key, OWNED_PREFIX);
}

/* Notes about purged keys have the prefix too, but no node and id. */
static inline bool owned_is_service(struct hearsay_bytes key)
{
    size_t size = sizeof OWNED_PREFIX - 1;
    return owned_is_key(key) && memchr(key.data + size, '/', key.size - size) != NULL;
}

/* May this node write it? */
bool owned_may_write(const struct replica *s, const struct members *m, const struct hearsay_entry *entry);
/* The slot of the key's owner, or MEMBERS_NONE. */
uint32_t owned_find_owner(const struct members *m, struct hearsay_bytes key);
hearsay_err owned_delete_for_owner(struct replica *s, struct turn *turn, struct hearsay_bytes key, uint32_t *ticket);
/* Writes what we last said of our key with a new version, or that there is no such key. False if that must wait. */
bool owned_write_again(struct replica *s, struct turn *turn, struct hearsay_bytes key);
/* May it be taken from others? Counts and refutes what is refused. */
bool owned_may_take(struct owned *owned, struct replica *s, const struct members *m, struct turn *turn, const struct hearsay_entry *entry);

#endif
