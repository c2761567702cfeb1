/* SPDX-License-Identifier: MIT
 *
 * The items that this node sends or withdraws. Each gets a date after all known versions of its name, so order survives wrong clocks.
 */
#ifndef HEARSAY_DRIVER_ITEM_SEND_H
#define HEARSAY_DRIVER_ITEM_SEND_H

#include "driver/items/item_task.h"

void item_send_held(struct item_host *h);

#endif
