/* SPDX-License-Identifier: MIT
 *
 * The steps of an item on this node. It is admitted, prepared on disk, published and installed. Later it is checked and repaired, and
 * at last given up. Each step runs on a worker and continues on the loop.
 */
#ifndef HEARSAY_DRIVER_ITEM_STEPS_H
#define HEARSAY_DRIVER_ITEM_STEPS_H

#include "driver/items/item_task.h"

#define ITEM_EXPIRED "it is older than items_max_age_s"

/* step is POSTPONE, which keeps the files, or REJECT, DROP or RETIRE. */
void item_give_up(struct item_host *h, struct item_record *r, enum item_step step, const char *problem);
/* Decides whether the item is for this node. Returns the effects of newer versions on it. */
unsigned item_place(struct item_host *h, struct item_record *r);
/* The item was a version in the cluster, although this node does not have it. */
void item_learn(struct item_host *h, struct item_record *r);
/* ticket: of hearsay_uv_send_item. Nobody else has such an item, so waiting is of no use. */
void item_fail(struct item_host *h, struct item_record *r, uint32_t ticket, int error);
/* Makes room for the item, or gives it up. Only its sender hears that it was replaced or has expired. */
bool item_admit(struct item_host *h, struct item_record *r, uint32_t ticket);
struct item_record *item_find(struct hearsay_uv *uv, const char *id);
/* sent is the task that imported our own item, or NULL. False if the item was given up. */
bool item_publish(struct item_host *h, struct item_record *r, const struct item_task *sent);
/* The node says that an item is whole only while a task finishes. */
void item_on_whole(struct item_host *h, struct item_record *r);
void item_prepare(struct item_host *h, struct item_record *r, struct hearsay_bytes encoded, uint32_t ticket);
/* Takes up an item whose files are in the folder. */
void item_resume(struct item_host *h, struct item_record *r);
bool item_is_damage(int error);
void item_fetch_again(struct item_host *h, struct item_record *r);
void item_check(struct item_host *h, const struct item_record *r);

/* These two are in item_send.c. */
void item_send_held(struct item_host *h);
/* Offers the items that the node sent alone if their dates turn out right, and reports the others. */
void item_send_lone(struct item_host *h);

#endif
