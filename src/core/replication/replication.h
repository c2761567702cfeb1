/* SPDX-License-Identifier: MIT
 *
 * Messages between hearsay nodes at the node, of the store and of large items: who sent them is found, packets and frames go to the part
 * that is meant, and the parts get the streams that they want. With the store off its messages are refused and counted; items go on.
 */
#ifndef HEARSAY_REPLICATION_REPLICATION_H
#define HEARSAY_REPLICATION_REPLICATION_H

#include "core/replication/exchange.h"
#include "core/replication/fetch.h"

struct replication {
    struct membership *membership;
    struct abilities *abilities;
    struct replica *replica; /* NULL: the store is off */

    struct exchange *exchange; /* NULL as replica */
    struct items items;        /* what is larger than a packet, with or without the store */
    bool is_on;                /* we take such messages at all */
};

/* The caller has set the pointers at the top of the struct. False when memory is out. */
bool replication_init(struct replication *r, struct turn *turn, const struct hearsay_options *options);
void replication_deinit(struct replication *r, const struct hearsay_allocator *memory);

void replication_on_packet(struct replication *r, struct turn *turn, struct hearsay_bytes message, const struct hearsay_address *from);
/* The member showed abilities that we did not know of. */
void replication_on_able(struct replication *r, struct turn *turn, uint32_t slot, uint32_t abilities);
/* We joined through this address. context: the replication. */
void replication_on_seed(void *context, const struct hearsay_address *address);
void replication_on_change(struct replication *r, struct turn *turn, uint32_t slot, enum member_change change);

#endif
