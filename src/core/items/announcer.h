/* SPDX-License-Identifier: MIT
 *
 * Tells random members which items we offer and which we lack, and hears the same in reply. Rounds are quick after news, and their interval
 * then doubles. They never stop, so members that join or return find what they missed. If the items do not fit into one packet, the new
 * ones come first. Each packet also carries our wall clock.
 */
#ifndef HEARSAY_ITEMS_ANNOUNCER_H
#define HEARSAY_ITEMS_ANNOUNCER_H

#include "core/items/inventory.h"
#include "core/items/item_clock.h"
#include "core/membership/abilities.h"

struct announcer {
    struct membership *membership;
    struct abilities *abilities;
    struct inventory *inventory;
    struct item_clock clock;
    struct timer round;
    uint64_t interval_us;
    bool takes_notices;
};

void announcer_start(struct announcer *a, struct turn *turn);
void announcer_on_news(struct announcer *a, struct turn *turn, struct inventory_item *item);
/* Keeps announcing an item while its pieces move, because other members still look for holders then. */
void announcer_on_traffic(struct announcer *a, struct turn *turn, struct inventory_item *item);
void announcer_on_round(struct announcer *a, struct turn *turn);
/* Returns true if the member offers something that we lack. */
bool announcer_on_message(struct announcer *a, struct turn *turn, uint32_t slot, const struct item_message *m);

#endif
