/* SPDX-License-Identifier: MIT
 *
 * Connects the parts of failure detection with the rest of the node: probes, round trips, surveys, tunnels and troubles. It routes their
 * timers and the changes of members, and lends them the node's streams.
 */
#ifndef HEARSAY_NODE_DETECTOR_H
#define HEARSAY_NODE_DETECTOR_H

#include "membership/claims.h"

struct hearsay_node;

void detector_init(struct hearsay_node *node, struct turn *turn);
void detector_on_round(struct hearsay_node *node, struct turn *turn);
void detector_on_change(struct hearsay_node *node, struct turn *turn, uint32_t slot, enum member_change change,
                        const struct hearsay_cause *cause);

/* In receive.c: a datagram came through a tunnel. */
void receive_tunnelled(void *node, struct turn *turn, const struct hearsay_address *from, struct hearsay_bytes packet);

#endif
