/* SPDX-License-Identifier: MIT
 *
 * The life cycle of a node: its state, what that state allows, and the rounds in which it joins. doc/reference/cluster.md has the diagram.
 * Programs on the driver need only the first half. The driver makes the calls about seeds itself.
 */
#ifndef HEARSAY_LIFECYCLE_H
#define HEARSAY_LIFECYCLE_H

#include <hearsay/hearsay.h>

#ifdef __cplusplus
extern "C" {
#endif

enum hearsay_state {
    HEARSAY_STATE_ALONE = 0,   /* it has nobody to join, or is the first of its cluster */
    HEARSAY_STATE_JOINING = 1, /* it has not met its cluster yet, or that still has its name at another address */
    HEARSAY_STATE_MEMBER = 2,
    HEARSAY_STATE_REFUSED = 3, /* its data is from another cluster than the one at its seeds */
    HEARSAY_STATE_LEAVING = 4, /* it leaves, or has left */
    HEARSAY_STATE_EVICTED = 5
};

enum hearsay_action {
    HEARSAY_ACTION_READ = 0,     /* show the entries that it has */
    HEARSAY_ACTION_ROUTE = 1,    /* send clients to the members and services that it knows */
    HEARSAY_ACTION_DENY = 2,     /* say that a key, a member or a service does not exist */
    HEARSAY_ACTION_WRITE = 3,    /* change the store */
    HEARSAY_ACTION_SEND = 4,     /* send events, items, messages and changes of keys */
    HEARSAY_ACTION_ANNOUNCE = 5, /* join, leave, or change its own tags, address or services */
    HEARSAY_ACTION_SERVE = 6     /* call itself ready */
};

/* Returns the node's state. HEARSAY_STATE_CHANGED reports each change. */
HEARSAY_API enum hearsay_state hearsay_get_state(const struct hearsay_node *node);
/* Returns a word for the state, such as "joining". */
HEARSAY_API const char *hearsay_state_text(enum hearsay_state state);
/* Returns HEARSAY_OK if the state allows the action. Otherwise it returns the error with which the node refuses it. */
HEARSAY_API hearsay_err hearsay_check_action(const struct hearsay_node *node, enum hearsay_action action);
/* Returns NULL if the node is ready: its state allows that, min_members are there, and its store has the cluster's entries. Otherwise it
 * returns the reason, a constant text. To wait for readiness, ask again at each HEARSAY_STATE_CHANGED. */
HEARSAY_API const char *hearsay_why_unready(const struct hearsay_node *node);

/* ---- seeds, for hosts of the core ---- */

enum hearsay_seed_kind {
    HEARSAY_SEEDS_ONCE = 0,     /* one round. A node that already runs alone stays ready meanwhile */
    HEARSAY_SEEDS_REPEATED = 1, /* a round at each interval, so that islands merge. Without an interval it is ONCE */
    HEARSAY_SEEDS_REQUIRED = 2, /* one round, but the node keeps joining until it meets somebody or is the first */
    HEARSAY_SEEDS_SNAPSHOT = 3  /* members of a former run, one after the other until one answers */
};

/* Gives the node a list of `count` seeds. The host keeps their texts under *ticket until HEARSAY_SEEDS_DROPPED. In each round it gets
 * HEARSAY_RESOLVE_SEED for the seeds, and then HEARSAY_ROUND_DONE. has_names: some are host names, whose answers may lag. A repeated list
 * replaces the earlier repeated ones once these have joined. The last list that has joined goes on until a newer one has joined. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_add_seeds(struct hearsay_node *node, uint64_t now, enum hearsay_seed_kind kind,
                                                             uint32_t count, bool has_names, bool replay, uint32_t *ticket);
/* Sets the pause between two rounds; 0, the default, repeats none. */
HEARSAY_API void hearsay_set_join_interval(struct hearsay_node *node, uint32_t interval_ms);

struct hearsay_resolved_seed {
    uint32_t ticket, number;              /* of the HEARSAY_RESOLVE_SEED */
    const struct hearsay_target *targets; /* without the node's own addresses */
    size_t target_count;
    const char *error; /* NULL, or why the seed, or one of its hosts, has no address */
    bool has_own;      /* one of its addresses is this node's */
    bool is_new;       /* the node's data was stored before this name or one of these addresses was a seed */
};
/* Answers HEARSAY_RESOLVE_SEED. */
HEARSAY_API void hearsay_seed_resolved(struct hearsay_node *node, uint64_t now, const struct hearsay_resolved_seed *seed);
/* Answers it for a name that does not exist. That counts as a failed lookup, because the name of a stopped host may not exist either.
 * The arguments are as in hearsay_resolved_seed. */
HEARSAY_API void hearsay_seed_absent(struct hearsay_node *node, uint64_t now, uint32_t ticket, uint32_t number, const char *error,
                                     bool is_new);

#define HEARSAY_SILENT_NAMED 5
struct hearsay_seed_report {
    bool is_first;       /* the node is alone, because it found only itself */
    const char *overdue; /* NULL, or why it has not joined although it should have by now. Valid until the next input */
    uint32_t hosts;      /* that the seeds named in their last round */
    uint32_t silent;     /* of these have never answered; 0 unless that is at least half, and has lasted */
    struct hearsay_address silent_addresses[HEARSAY_SILENT_NAMED];
};
/* Reads what the rounds have found. The problems alone, not-joined and seeds-silent come from it. */
HEARSAY_API struct hearsay_seed_report hearsay_get_seed_report(const struct hearsay_node *node, uint64_t now);

#ifdef __cplusplus
}
#endif

#endif
