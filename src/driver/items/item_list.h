/* SPDX-License-Identifier: MIT
 *
 * The driver's records of items, newest first, and the rules for which of them fit into the limits. It touches no file.
 */
#ifndef HEARSAY_DRIVER_ITEM_LIST_H
#define HEARSAY_DRIVER_ITEM_LIST_H

#include "driver/items/manifest.h"

#define ITEM_LIST_ON_DISK_MAX 1024
#define ITEM_LIST_MAX 1280 /* with records of items that are gone */

struct item_record {
    struct manifest manifest;
    enum hearsay_item_state state;
    bool is_on_disk; /* it counts against the limits */
    bool is_withheld, is_accepted;
    uint64_t attempt; /* work for an earlier attempt is ignored */
    uint64_t active_ms;
    char problem[160];
};

struct item_list {
    struct item_record *records[ITEM_LIST_MAX];
    size_t count;
    uint64_t bytes_max, age_max_ms;
};

void item_list_deinit(struct item_list *l);
struct item_record *item_list_find(const struct item_list *l, const char *id);
/* The record of this item; a new one is DROPPED. NULL if there is no room. */
struct item_record *item_list_enter(struct item_list *l, const struct manifest *m);
/* The newest accepted item of this name, or NULL. */
const struct item_record *item_list_current(const struct item_list *l, const char *name);
bool item_list_is_replaced(const struct item_list *l, const struct item_record *r);
bool item_list_is_expired(const struct item_list *l, const struct item_record *r, uint64_t now_ms);

/* Why the item cannot be kept, or NULL. *is_for_now: that may change. */
const char *item_list_refusal(const struct item_list *l, const struct item_record *r, uint64_t now_ms, bool *is_for_now);
/* The next item that must go so that r fits, or NULL. */
struct item_record *item_list_victim(const struct item_list *l, const struct item_record *r, uint64_t now_ms);

#endif
