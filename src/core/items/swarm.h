/* SPDX-License-Identifier: MIT
 *
 * Runs a node's part in spreading items: it routes messages, timers and the host's answers to the announcer, the downloads and the uploads.
 * include/hearsay/items.h says what the host does. The functions for packets and for the host's calls accept a NULL swarm, which stands for
 * a node without the option `items`.
 */
#ifndef HEARSAY_ITEMS_SWARM_H
#define HEARSAY_ITEMS_SWARM_H

#include "core/items/announcer.h"
#include "core/items/downloads.h"
#include "core/items/uploads.h"

struct swarm {
    struct members *members;
    struct reputation *reputation;
    struct inventory inventory;
    struct announcer announcer;
    struct downloads downloads;
    struct uploads uploads;
    struct timer review;
};

/* Returns NULL if memory is out. */
struct swarm *swarm_create(struct turn *turn, struct membership *membership, struct abilities *abilities, struct reputation *reputation);
void swarm_destroy(struct swarm *s, const struct hearsay_allocator *memory);

void swarm_on_packet(struct swarm *s, struct turn *turn, struct hearsay_bytes message, const struct hearsay_address *from);
void swarm_on_timer(struct swarm *s, struct turn *turn, const struct timer *timer);

hearsay_err swarm_add(struct swarm *s, struct turn *turn, const char *id, uint32_t size, struct hearsay_bytes stored, bool is_withheld);
hearsay_err swarm_accept(struct swarm *s, struct turn *turn, const char *id);
hearsay_err swarm_drop(struct swarm *s, struct turn *turn, const char *id, enum hearsay_drop why);
hearsay_err swarm_piece_done(struct swarm *s, struct turn *turn, uint32_t ticket, bool is_ok, struct hearsay_bytes bytes);
struct inventory_item *swarm_find(const struct swarm *s, const char *text);
hearsay_err swarm_why_not_found(const struct swarm *s);
/* s may be NULL. */
bool swarm_has_items(const struct swarm *s);

#endif
