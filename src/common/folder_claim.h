/* SPDX-License-Identifier: MIT
 *
 * What a node's folders say about its cluster at the start. The driver asks this about real folders, and the simulator about its disks.
 */
#ifndef HEARSAY_COMMON_FOLDER_CLAIM_H
#define HEARSAY_COMMON_FOLDER_CLAIM_H

#include "core/base/bytes.h"

#include <hearsay/cluster.h>

/* How the settings differ from those that the folder was used with. A key that came by rotation is no change. */
enum folder_change { FOLDER_UNCHANGED, FOLDER_NEW_KEY, FOLDER_NEW_LABEL };
enum folder_content {
    FOLDER_EMPTY,
    FOLDER_TRACES, /* an event journal, or services that were registered at run time */
    FOLDER_DATA    /* entries or items */
};

struct folder_facts {
    struct hearsay_cluster_id id; /* number 0 = it has no sound file `cluster` */
    enum folder_change change;
    enum folder_content content;
    bool has_seeds; /* it has a file `seeds` */
};

/* The arguments of hearsay_set_cluster and hearsay_describe_data. */
struct folder_claim {
    struct hearsay_cluster_id id;
    enum hearsay_belonging belonging;
    enum hearsay_data data;
};

static inline bool folder_is_on_trial(const struct folder_facts *f)
{
    return f->id.number != 0 && f->change != FOLDER_UNCHANGED && f->content != FOLDER_EMPTY;
}

/* A changed folder without content drops its id. `made` is the id of a node whose folders have none. */
static inline struct folder_claim folder_claim_of(const struct folder_facts *folders, size_t count, struct hearsay_cluster_id made)
{
    struct folder_claim claim = {made, HEARSAY_CLUSTER_NEW, HEARSAY_DATA_NONE};
    for (const struct folder_facts *f = folders; f < folders + count; f++) {
        if (f->content == FOLDER_DATA) {
            claim.data = HEARSAY_DATA_HELD;
        }
        if (f->id.number != 0 && f->change == FOLDER_UNCHANGED && claim.belonging == HEARSAY_CLUSTER_NEW) {
            claim.id = f->id;
            claim.belonging = HEARSAY_CLUSTER_KNOWN;
        }
    }
    for (const struct folder_facts *f = folders; f < folders + count; f++) {
        if (!folder_is_on_trial(f)) {
            continue;
        }
        if (claim.belonging != HEARSAY_TRIAL_FIRST) {
            claim = (struct folder_claim){f->id, HEARSAY_TRIAL_FIRST, HEARSAY_DATA_REKEYED};
        }
        if (f->id.number != claim.id.number) { /* data of two clusters belongs to neither */
            claim.id.number = bytes_mix(claim.id.number, f->id.number) | 1;
            claim.data = HEARSAY_DATA_HELD;
        }
        if (f->change != FOLDER_NEW_KEY || !f->has_seeds) {
            claim.data = HEARSAY_DATA_HELD;
        }
    }
    return claim;
}

#endif
