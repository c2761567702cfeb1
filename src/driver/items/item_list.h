/* SPDX-License-Identifier: MIT
 *
 * The driver's records of items, newest first, and the rules for which of them fit into the limits. It touches no file.
 */
#ifndef HEARSAY_DRIVER_ITEM_LIST_H
#define HEARSAY_DRIVER_ITEM_LIST_H

#include "driver/items/lone_date.h"
#include "driver/items/manifest.h"

#define ITEM_LIST_ON_DISK_MAX 1024
#define ITEM_LIST_REMEMBERED_MAX 2816 /* items that are gone, but whose records stay on disk */
#define ITEM_LIST_MAX 4096
#define ITEM_PROBLEM_BYTES 160
#define ITEM_TEXT_BYTES 300

struct item_record {
    struct manifest manifest;
    enum hearsay_item_state state;
    bool is_on_disk; /* it counts against the limits */
    bool is_withheld, is_accepted;
    bool is_published; /* it has had its name. The record outlives the data until a newer item replaces it, so no older one returns */
    bool is_noted;     /* it was dated ahead. That record stays too, so that the next version gets a later date */
    bool is_refused;   /* and it is not taken even when its date has come */
    bool is_staged;    /* it is for other members: this node passes it on without publishing it */
    bool is_queued;
    bool is_due;    /* HEARSAY_ITEM must be reported */
    bool is_marked; /* the folder says that it is not installed yet */
    bool is_listed; /* the file of remembered items has it */
    struct lone_date lone;
    enum hearsay_install install;
    uint64_t attempt; /* work for an earlier attempt is ignored */
    uint64_t seen_ms; /* an item that is dated later ranks as if it had been sent then */
    uint64_t active_ms, verified_ms, reminded_ms;
    int64_t modified_ns;           /* of its file when it was verified */
    const char *problem, *failure; /* never NULL; see item_record_set_text */
};

struct item_list {
    struct item_record *records[ITEM_LIST_MAX];
    size_t count;
    uint64_t bytes_max, age_max_ms;
};

/* Replaces the problem or the failure of a record by a copy of text. Most records have neither, and thousands are kept. */
void item_record_set_text(const char **field, const char *text);
void item_list_deinit(struct item_list *l);
struct item_record *item_list_find(const struct item_list *l, const char *id);
/* The record of this item; a new one is DROPPED. NULL if there is no room. */
struct item_record *item_list_enter(struct item_list *l, const struct manifest *m);
bool item_record_replaces(const struct item_record *newer, const struct item_record *older);
bool item_list_is_replaced(const struct item_list *l, const struct item_record *r);
bool item_list_is_expired(const struct item_list *l, const struct item_record *r, uint64_t now_ms);
/* True if the item would replace a published one only because it is dated ahead. */
bool item_list_is_ahead(const struct item_list *l, const struct item_record *r, uint64_t now_ms);
/* The date of the newest version of this name that any member may have accepted, or 0. */
uint64_t item_list_last_ms(const struct item_list *l, const char *name, uint64_t now_ms);

/* Why the item does not fit, or NULL. *is_for_now: that may change. */
const char *item_list_refusal(const struct item_list *l, const struct item_record *r, uint64_t now_ms, bool *is_for_now);
/* The next item that must go so that r fits, or NULL. */
struct item_record *item_list_victim(const struct item_list *l, const struct item_record *r, uint64_t now_ms);

#endif
