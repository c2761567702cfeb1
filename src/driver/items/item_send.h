/* SPDX-License-Identifier: MIT
 *
 * The items that this node sends or withdraws. Each gets a date after all known versions of its name, so order survives wrong clocks.
 *
 * A node that knows no other clock cannot tell whether its own is right. It installs what it sends, but offers the item to nobody: the item
 * is undated. When the node meets members, it dates the item by their time minus the item's age.
 */
#ifndef HEARSAY_DRIVER_ITEM_SEND_H
#define HEARSAY_DRIVER_ITEM_SEND_H

#include "driver/items/item_task.h"

void item_send_held(struct item_host *h);
/* Gives undated items their final dates and offers them, if the node knows the time by now. A wrong date means a new id. */
void item_send_undated(struct item_host *h);

#endif
