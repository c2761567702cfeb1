/* SPDX-License-Identifier: MIT
 *
 * Keeps tombstones of the members that this node has reaped or pruned, or that left before it joined. A node that missed this still reports
 * them as alive or failed (failures.h), which must not bring them back. Each tombstone stays for reconnect_timeout_ms; by then every other
 * node has reaped the member too.
 */
#ifndef HEARSAY_SERF_FORGOTTEN_H
#define HEARSAY_SERF_FORGOTTEN_H

#include "core/turn/turn.h"

/* A node remembers at most this many removed members; a full list drops its oldest entries. With far fewer, a stale node could bring those
 * members back; more would enlarge each state sync. */
#define FORGOTTEN_MAX 4096

struct forgotten {
    struct forgotten_member {
        uint64_t hash;        /* of its name */
        uint64_t ltime;       /* of its last intent; a member that rejoins has a later one */
        uint64_t at;          /* host time; may lie before zero */
        uint32_t incarnation; /* the last that we know; 0 = unknown */
        bool is_pruned;
        bool has_left;
    } *list; /* ordered by hash */
    uint32_t count, capacity;
};

uint64_t forgotten_hash(struct hearsay_bytes name);
const struct forgotten_member *forgotten_find(const struct forgotten *f, struct hearsay_bytes name);
void forgotten_add(struct forgotten *f, struct turn *turn, const struct forgotten_member *member);
void forgotten_expire(struct forgotten *f, const struct turn *turn);

#endif
