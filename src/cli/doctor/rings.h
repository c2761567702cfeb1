/* SPDX-License-Identifier: MIT
 *
 * The rings of Loki, Mimir or Tempo, merged from the views of one member or of many. An instance stays in its ring long after memberlist
 * has forgotten its process, so only the ring shows that it is dead. diagnosis_rings.c says what the rings mean.
 */
#ifndef HEARSAY_CLI_RINGS_H
#define HEARSAY_CLI_RINGS_H

#include "cli/doctor/dskit.h"
#include "cli/doctor/findings.h"

#include <hearsay/inspect.h>
#include <jansson.h>

#define RINGS_INSTANCES_MAX 20000 /* in all rings together */
#define RINGS_HOSTS_MAX 50000

struct ring_entry {
    char ring[DSKIT_TEXT];
    struct dskit_instance instance; /* the copy with the newest heartbeat */
    int64_t read_s;                 /* when that copy was read */
    int64_t earlier_s;              /* the newest heartbeat at an earlier look, or 0 */
    int64_t oldest_s;               /* the heartbeat of the oldest copy */
    char oldest_at[DSKIT_TEXT];     /* the address of the member that has it */
    char newest_at[DSKIT_TEXT];     /* and of the one that has the newest */
    bool has_other_address;         /* in some copy, so the name may belong to two instances */
};

/* Begins with zeros. */
struct rings {
    struct ring_entry *at;
    size_t count, capacity;
    json_t *by_name; /* ring and name of an instance: its index */
    json_t *by_host; /* an IP address: the name of a living member there */
    json_t *pods;    /* the host names of living members, as keys */
    bool is_partial; /* a ring was damaged, or beyond the limits */
};

/* Merges the rings of a view that the member at `address` gave at the Unix time now_s. A view without rings adds nothing. */
void rings_add(struct rings *rings, const struct hearsay_inspection *view, const char *address, int64_t now_s);
/* Notes the heartbeats that the instances had at an earlier look. */
void rings_recall(struct rings *rings, const struct rings *earlier);
void rings_free(struct rings *rings);
/* The name of a living member with this instance's IP address, or NULL. */
const char *rings_member(const struct rings *rings, const struct ring_entry *entry);
/* Is a living member named after this instance? */
bool rings_has_own_member(const struct rings *rings, const struct ring_entry *entry);
/* The same, or a living member has its IP address and is not named after another instance of its ring. */
bool rings_is_running(const struct rings *rings, const struct ring_entry *entry);
/* The age of its heartbeat by this computer's clock; negative if it lies ahead. */
static inline int64_t rings_age_s(const struct ring_entry *entry)
{
    return entry->read_s - entry->instance.heartbeat_s;
}

/* Do two groups of members have copies of one running instance? Then they belong to one installation. The keys of each JSON object are
 * the addresses of a group. */
bool rings_are_shared(const struct rings *rings, const json_t *group, const json_t *other_group);

/* Prints a table of the instances that have not left, if there are any. */
void rings_print(const struct rings *rings);
/* Appends them as items of a JSON list. */
void rings_json(const struct rings *rings, struct text *items);

/* Finds unhealthy and inactive instances, shared addresses, members whose copies are stale, and merged products. With timeout_s 0, it
 * estimates the timeout of each instance. Returns true if an instance may hang, and a later look could tell. */
bool diagnosis_of_rings(const struct rings *rings, int64_t timeout_s, struct findings *f);

/* The time between two looks. With the default timeout it outlasts Mimir's default period of 15 s. */
static inline int rings_heartbeat_wait_ms(int timeout_ms)
{
    return 4 * (timeout_ms < 5000 ? timeout_ms : 5000);
}

#endif
