/* SPDX-License-Identifier: MIT
 *
 * The file `cluster` says whose data a folder has. data_dir, events_dir and the items each have one, since each can be moved alone. A file
 * with another key or label puts the node on trial (hearsay/cluster.h), and stays as it is until that ends. A file that is missing or
 * damaged is written anew.
 */
#ifndef HEARSAY_DRIVER_CLUSTER_FILE_H
#define HEARSAY_DRIVER_CLUSTER_FILE_H

#include "common/text.h"
#include "driver/door.h"
#include "driver/worker.h"

#define CLUSTER_FILE_FOLDERS 3

struct cluster_record {
    struct hearsay_cluster_id id;
    uint64_t settings; /* a digest of the label and the first key */
    char label[HEARSAY_LABEL_MAX + 1], node[HEARSAY_NAME_MAX + 1];
};

struct cluster_file {
    struct worker_task task; /* first */
    struct worker worker;
    struct text folders[CLUSTER_FILE_FOLDERS];
    size_t count;
    struct text on_trial;                   /* names the folders with data from another key or label */
    struct cluster_record record;           /* belongs to the worker while is_writing */
    struct hearsay_key key;                 /* that record.settings was made from */
    char former_node[HEARSAY_NAME_MAX + 1]; /* empty, or the other node that has used one of the folders */
    uint64_t due_us;                        /* when to write the record although it is unchanged; UINT64_MAX = never */
    bool is_writing, has_failed;
};

/* Gives the node its id. Call it when the store is loaded. */
void cluster_file_open(struct cluster_file *f, struct door *door, const struct hearsay_uv_options *options);
/* Tells a node on trial the step that its joins have reached. Otherwise it brings the files up to date. */
void cluster_file_settle(struct cluster_file *f, enum hearsay_belonging step);
void cluster_file_free(struct cluster_file *f);

#endif
