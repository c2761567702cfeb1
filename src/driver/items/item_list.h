/* SPDX-License-Identifier: MIT
 *
 * The driver's records of items, newest first, and the rules for which of them fit into the limits. It touches no file.
 */
#ifndef HEARSAY_DRIVER_ITEM_LIST_H
#define HEARSAY_DRIVER_ITEM_LIST_H

#include "driver/items/item_record.h"

#define ITEM_LIST_ON_DISK_MAX 1024
#define ITEM_LIST_REMEMBERED_MAX 2816 /* items that are gone, but whose records stay on disk */
#define ITEM_LIST_RESERVED_MAX 1024   /* so many of those are safe from other names, if they have replaced a kept version */
#define ITEM_LIST_MAX 4096
#define ITEM_PROBLEM_BYTES 160
#define ITEM_AHEAD_MAX_MS 600000

struct item_list {
    struct item_record *records[ITEM_LIST_MAX];
    size_t count;
    uint64_t bytes_max, age_max_ms;
};

void item_list_deinit(struct item_list *l);
struct item_record *item_list_find(const struct item_list *l, const char *id);
struct item_record *item_list_find_start(const struct item_list *l, const char *digits);
/* The record of this item; a new one is DROPPED. NULL if there is no room. */
[[nodiscard]] struct item_record *item_list_enter(struct item_list *l, const struct manifest *m);

/* What a version means for an older one of its name. */
enum item_effect {
    ITEM_PRECEDES = 1, /* it is for this node, so the older one is not installed here */
    ITEM_DEMOTES = 2,  /* it has the name here, so the older one stays only for other nodes */
    ITEM_OUTDATES = 4, /* it is for all nodes that the older one is for, so nobody needs that */
    ITEM_REPLACES = 8  /* and this node does not need the older one either */
};
unsigned item_record_effects(const struct item_record *newer, const struct item_record *older);
/* True if nobody needs the older version once the newer one is accepted. */
bool item_record_outdates(const struct item_record *newer, const struct item_record *older);
/* The effects of all versions on r. */
unsigned item_list_effects(const struct item_list *l, const struct item_record *r);
/* The id of the newest other version of r's name that is published and has files, or "". */
const char *item_list_holder(const struct item_list *l, const struct item_record *r);
bool item_list_is_expired(const struct item_list *l, const struct item_record *r, uint64_t now_ms);
/* True if the item would replace a published one only because it is dated ahead. */
bool item_list_is_ahead(const struct item_list *l, const struct item_record *r, uint64_t now_ms);
/* The date of the newest version of this name that any member may have accepted, or 0. */
uint64_t item_list_last_ms(const struct item_list *l, const char *name, uint64_t now_ms);

/* True if any version of this name was sent to be kept, as far as the records tell. */
bool item_list_was_kept(const struct item_list *l, const char *name);
/* Sets replaces_kept in all versions of this name that follow a kept one. Returns true if that adds to what their manifests say. */
bool item_list_mark_replacements(struct item_list *l, const char *name);
/* Calls `forget` for each record that is beyond the limits for remembered items. */
void item_list_trim(const struct item_list *l, void (*forget)(void *context, struct item_record *r), void *context);

/* Why the item does not fit, or NULL. *is_for_now: that may change. */
const char *item_list_refusal(const struct item_list *l, const struct item_record *r, uint64_t now_ms, bool *is_for_now);
/* The next item that must go so that r fits, or NULL. */
struct item_record *item_list_victim(const struct item_list *l, const struct item_record *r, uint64_t now_ms);

#endif
