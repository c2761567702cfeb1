/* SPDX-License-Identifier: MIT
 *
 * What an input proves about the node's own address (common/own_address.h). Only traffic that the node accepts while it has company counts,
 * so a port scanner or another cluster confirms nothing.
 */
#ifndef HEARSAY_DRIVER_ARRIVALS_H
#define HEARSAY_DRIVER_ARRIVALS_H

#include "common/own_address.h"
#include "driver/door.h"

/* It grows with each input that no member would send. */
uint64_t arrivals_count_refused(const struct hearsay_node *node);
/* Does the node know another living member? */
bool arrivals_has_company(const struct hearsay_node *node);
/* Call it after an input that was not refused. Returns true if the sender is a peer that the node has dialled from another address. */
bool arrivals_note(struct own_address *own, const struct hearsay_node *node, const struct arrival_path *path, uint16_t own_port,
                   uint64_t now);

#endif
