/* SPDX-License-Identifier: MIT
 *
 * Asks all living peers whether they have a write of this node, so that an event can follow it. turn/store_confirm.h has the rule.
 * The questions and receipts are those of copies.h, and a receipt from memory counts too.
 */
#ifndef HEARSAY_REPLICATION_CONFIRMATIONS_H
#define HEARSAY_REPLICATION_CONFIRMATIONS_H

#include "core/replication/copies.h"

struct confirmations {
    struct copies *copies;
    struct confirmation *first;
};

void confirmations_init(struct confirmations *all, struct copies *copies);
void confirmations_deinit(struct confirmations *all, const struct hearsay_allocator *memory);

/* Returns false if memory is out. */
[[nodiscard]] bool confirmations_start(struct confirmations *all, struct turn *turn, struct own_write write, uint32_t patience_ms,
                                       uint32_t ticket);
void confirmations_on_timer(struct confirmations *all, struct turn *turn, struct timer *timer);

#endif
