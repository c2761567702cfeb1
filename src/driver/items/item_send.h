/* SPDX-License-Identifier: MIT
 *
 * The items that this node sends or withdraws. Each gets a date after all known versions of its name, so order survives wrong clocks.
 *
 * A node that knows no other clock cannot tell whether its own is right. It installs what it sends, but offers the item only when
 * members have confirmed its clock. A date never changes, or a restored copy of the folder could spread an old file as a new one.
 */
#ifndef HEARSAY_DRIVER_ITEM_SEND_H
#define HEARSAY_DRIVER_ITEM_SEND_H

#include "driver/items/item_task.h"

void item_send_held(struct item_host *h);
/* Offers the items that the node sent alone if their dates turn out right, and reports the others. */
void item_send_lone(struct item_host *h);

#endif
