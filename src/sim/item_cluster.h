/* SPDX-License-Identifier: MIT
 *
 * A simulated cluster whose hosts keep items. Pieces travel at their real size, but a disk stores only which ones it has, and the first
 * byte of a piece stands for its hash. The network limits what a host sends; here each piece also passes a downlink of the same speed.
 */
#ifndef HEARSAY_SIM_ITEM_CLUSTER_H
#define HEARSAY_SIM_ITEM_CLUSTER_H

#include "sim/cluster.h"

#include <hearsay/items.h>

enum item_conduct {
    ITEM_HONEST,
    ITEM_LYING,   /* it serves wrong bytes */
    ITEM_STALLING /* it offers pieces and never sends them */
};

struct item_copy {
    uint8_t stored[HEARSAY_ITEM_MAX / HEARSAY_PIECE_BYTES / 8];
    bool has_manifest, is_rejected;
    uint64_t kept_at; /* 0 = not yet */
};

struct item_disk {
    enum item_conduct conduct;
    bool is_full, judges;
    uint64_t busy_until;
    uint64_t former_bytes_in; /* of earlier lives */
    uint64_t pieces_served;
};

struct item_sent {
    uint64_t size;
    bool is_invalid;
    struct item_copy *copies; /* by seat */
};

struct item_cluster {
    struct cluster *cluster;
    struct item_disk *disks; /* by seat */
    struct item_sent *items;
    uint32_t item_count;
    uint64_t packets, packet_wait_us, packet_wait_max_us; /* behind other bytes, at the sender's link */
    uint8_t bytes[HEARSAY_MANIFEST_MAX];
};

/* Takes the seed, link, sites and topology of these options. The nodes know each other from the start. */
struct item_cluster *item_cluster_create(uint32_t nodes, struct world_options world);
void item_cluster_destroy(struct item_cluster *c);
/* Returns the number of the item. */
uint32_t item_cluster_send(struct item_cluster *c, uint32_t seat, uint64_t size, bool is_invalid);
void item_cluster_crash(struct item_cluster *c, uint32_t seat);
void item_cluster_boot(struct item_cluster *c, uint32_t seat);
/* Runs until every running host with space has kept or rejected the item. False if that takes longer. */
bool item_cluster_finish(struct item_cluster *c, uint32_t item, uint64_t patience_us);
uint64_t item_cluster_bytes_in(const struct item_cluster *c, uint32_t seat);

#endif
