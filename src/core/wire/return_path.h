/* SPDX-License-Identifier: MIT
 *
 * All that it takes to answer one query without a node. A leaving agent hands it to another process (agent/process/late_answer.h). That
 * process may run another release, so a new layout needs a new RETURN_PATH_FORMAT.
 */
#ifndef HEARSAY_WIRE_RETURN_PATH_H
#define HEARSAY_WIRE_RETURN_PATH_H

#include <hearsay/types.h>

#define RETURN_PATH_FORMAT 1

struct hearsay_node;

struct return_path {
    uint32_t format, id;
    uint64_t ltime;
    uint32_t response_bytes_max;
    struct hearsay_address own, asker;
    struct hearsay_key key; /* size 0 = the answer is not encrypted */
    uint8_t encryption_version, name_size, label_size;
    uint8_t name[UINT8_MAX], label[UINT8_MAX];
};

/* False if the node would not answer this query. src/core/node/views.c has it. */
bool views_return_path(const struct hearsay_node *node, uint64_t query, struct return_path *path);

#endif
