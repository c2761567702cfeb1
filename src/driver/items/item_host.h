/* SPDX-License-Identifier: MIT
 *
 * The driver as the host of include/hearsay/items.h. An item is admitted, prepared on disk, filled by the node, judged, published and
 * installed. Every function accepts NULL, which is a driver without items_dir.
 */
#ifndef HEARSAY_DRIVER_ITEM_HOST_H
#define HEARSAY_DRIVER_ITEM_HOST_H

#include <hearsay/items_uv.h>

struct item_host;

/* Sets uv->items if the options name a folder. False with a line in error. */
[[nodiscard]] bool item_host_open(struct hearsay_uv *uv, const struct hearsay_uv_options *options, char *error, size_t size);
void item_host_start(struct item_host *h);
/* True if the event was for the host. */
bool item_host_on_event(struct item_host *h, const struct hearsay_event *event);
/* True if the event was HEARSAY_ITEM_QUERY. */
bool item_query_answer(struct hearsay_uv *uv, const struct hearsay_event *event);
/* Repeats the install of this item if it has failed or had no handler. */
void item_host_retry(struct hearsay_uv *uv, const char *id);

enum item_lack {
    ITEM_NOT_STORED,
    ITEM_NOT_INSTALLED,
    ITEM_MISSING,
    ITEM_NOT_OFFERED,
    ITEM_NOT_WITHDRAWN,
    ITEM_PREDATES_NODE,
    ITEM_LACK_KINDS
};
/* Hears every second of each name whose newest version for this node is not in place. */
typedef void (*item_lack_watcher)(enum item_lack lack, const char *name, const char *cause);
/* An item that expired before the folder was created is ITEM_PREDATES_NODE, unless is_needed (may be NULL) is true for its name. */
void item_host_watch_lacks(struct hearsay_uv *uv, item_lack_watcher watcher, bool (*is_needed)(const char *name));
/* As hearsay_uv_send_item_with. Unless is_private is NULL, it counts instead of the file's mode. */
hearsay_err item_host_send(struct hearsay_uv *uv, const char *name, const char *path, bool takes_file, bool keeps, const char *tags,
                           const bool *is_private, uint32_t *ticket);
void item_host_stop(struct item_host *h);
/* In the child of a fork: leaves the lock on the folder to the parent. */
void item_host_forked(struct item_host *h);
void item_host_free(struct item_host *h);

#endif
