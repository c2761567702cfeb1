/* SPDX-License-Identifier: MIT
 *
 * The calls of hearsay/cluster.h.
 */
#include "core/node/node.h"

void hearsay_set_cluster(struct hearsay_node *node, struct hearsay_cluster_id id, enum hearsay_belonging belonging, const char *data)
{
    struct belonging *b = &node->streams.belonging;
    struct printer p = print_begin(b->data, sizeof b->data);
    print_text(&p, data == NULL ? "" : data);
    b->cluster.id = id;
    b->cluster.belonging = node->options.announce_abilities ? belonging : HEARSAY_CLUSTER_KNOWN; /* its peers may tell no ids either */
}

struct hearsay_cluster hearsay_get_cluster(const struct hearsay_node *node)
{
    return node->streams.belonging.cluster;
}
