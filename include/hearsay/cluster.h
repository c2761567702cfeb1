/* SPDX-License-Identifier: MIT
 *
 * Which cluster a node's data belongs to, and whether enough members are there. The driver keeps the id in the node's folders
 * and makes the calls of hearsay_set_cluster itself. doc/reference/cluster.md has the rules.
 */
#ifndef HEARSAY_CLUSTER_H
#define HEARSAY_CLUSTER_H

#include <hearsay/hearsay.h>

#ifdef __cplusplus
extern "C" {
#endif

/* When two ids meet, the older one wins. */
struct hearsay_cluster_id {
    uint64_t founded_ms; /* Unix time */
    uint64_t number;     /* random; 0 = no id */
};

/* A node is on trial if its data is from a time with another key or label. It then joins only a cluster with its own id. */
enum hearsay_belonging {
    HEARSAY_CLUSTER_KNOWN = 0,
    HEARSAY_CLUSTER_NEW = 1,   /* the id was just made; the node takes the first one that it meets */
    HEARSAY_TRIAL_LOOKING = 2, /* some addresses to join have neither answered nor failed */
    HEARSAY_TRIAL_LOOKED = 3,
    HEARSAY_TRIAL_FIRST = 4 /* it has no address to join but its own */
};

/* The texts are valid until the next input. */
struct hearsay_cluster {
    struct hearsay_cluster_id id;
    enum hearsay_belonging belonging;
    bool is_unconfirmed;    /* a trial has ended among members without an id */
    const char *objection;  /* NULL, or why the node stays out */
    const char *evicted_by; /* NULL, or the member that has removed this node */
};

/* Sets the id before the first join. With hearsay_add_seeds the node takes the steps of a trial itself; a host that only calls
 * hearsay_join sets each. The node ends the trial itself. `data` names the data on trial in messages;
 * with NULL there is none, and the node takes the id of another cluster. */
HEARSAY_API void hearsay_set_cluster(struct hearsay_node *node, struct hearsay_cluster_id id, enum hearsay_belonging belonging,
                                     const char *data);
enum hearsay_data {
    HEARSAY_DATA_HELD = 0,   /* the default: the node may hold entries, items or events */
    HEARSAY_DATA_NONE = 1,   /* the node is fresh: it says so until its group holds any */
    HEARSAY_DATA_REKEYED = 2 /* it is on trial, but only its key has changed. It may join fresh nodes and the members of its snapshot */
};
/* Says more about the node's data, after hearsay_set_cluster. `label` is the one that the data was stored under, or NULL. */
HEARSAY_API void hearsay_describe_data(struct hearsay_node *node, enum hearsay_data data, const char *label);
/* Returns the present state. Store the id when it changes. */
HEARSAY_API struct hearsay_cluster hearsay_get_cluster(const struct hearsay_node *node);

/* Changes the option min_members. */
HEARSAY_API void hearsay_set_min_members(struct hearsay_node *node, uint32_t count);
/* Returns how many members are missing to min_members. If `least` is not NULL, it gets that option. */
HEARSAY_API uint32_t hearsay_missing_members(const struct hearsay_node *node, uint32_t *least);

/* The query of `hearsay evict`. A node with the option evictable answers with its life, and leaves if that is the payload. */
#define HEARSAY_EVICT_QUERY "hearsay-evict"

#ifdef __cplusplus
}
#endif
#endif
