/* SPDX-License-Identifier: MIT
 *
 * Items whose files are gone. A node remembers them in one file, and offers a notice of each: its id and the head of its manifest. A member
 * that has missed such an item thereby learns that it lacks it, and stops spreading older versions.
 */
#ifndef HEARSAY_DRIVER_ITEM_NOTICES_H
#define HEARSAY_DRIVER_ITEM_NOTICES_H

#include "driver/items/item_task.h"

/* Offers the item's notice if the node remembers it, and otherwise refuses that notice. */
void item_notice_update(struct item_host *h, const struct item_record *r);
/* True if the job was about a notice. */
bool item_notice_on_job(struct item_host *h, const struct hearsay_event *job);
void item_notices_save(struct item_host *h);

#endif
