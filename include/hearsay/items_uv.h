/* SPDX-License-Identifier: MIT
 *
 * Sends files of up to 1 GiB to all members. Set `items_dir` in hearsay_uv_options, and the driver keeps the newest accepted item of each
 * name as the file ITEMS_DIR/NAME. It does all disk work on worker threads. doc/items.md has the guarantees and limits.
 *
 * These events set `item` (the id), `name`, `from` and `bytes` (the size):
 *
 *     HEARSAY_ITEM_CHECK   The whole item is at `path`, and waits for hearsay_uv_judge_item. See `judges_item` in hearsay_uv_options.
 *     HEARSAY_ITEM         The item is accepted and on disk at `path`. `ticket` is not 0 if this node sent it.
 *     HEARSAY_ITEM_FAILED  This node cannot keep the item, or send the one with this `ticket`. `text` says why.
 *
 * An item is installed when on_event returns from HEARSAY_ITEM, unless you call hearsay_uv_report_item. The driver repeats the event after
 * each start until the item is installed.
 */
#ifndef HEARSAY_ITEMS_UV_H
#define HEARSAY_ITEMS_UV_H

#include <hearsay/hearsay_uv.h>
#include <hearsay/items.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The driver's own folder inside items_dir. At each start it removes the files there that belong to no item. */
#define HEARSAY_ITEMS_WORK_DIR ".hearsay"

/* The query by which `hearsay send` follows an item. The driver answers it, and on_event does not get it. */
#define HEARSAY_ITEM_QUERY "hearsay-item"

/* A name has 1 to 255 bytes, no slash and no control character, and it does not begin with a dot. */
HEARSAY_API bool hearsay_item_name_is_valid(const char *name);

/* Copies the file into items_dir and offers it. With takes_file the driver moves the file instead, and removes it on failure; it must be on
 * the same file system. HEARSAY_ITEM or HEARSAY_ITEM_FAILED follows with *ticket (may be NULL). Errors: ITEMS_OFF, ITEM_NAME, NULL,
 * NO_MEMORY. Members without a folder get a file only if all users may read it. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_send_item(struct hearsay_uv *uv, const char *name, const char *path, bool takes_file,
                                                                uint32_t *ticket);
/* The same with options. An item that `keeps` does not expire. `tags` is NULL, or up to 255 bytes of lines KEY=REGEXP: only members whose
 * tags match all lines get HEARSAY_ITEM. If the sender is not among them, its event has no `path`. Also fails with TAG and TOO_LARGE. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_send_item_with(struct hearsay_uv *uv, const char *name, const char *path,
                                                                     bool takes_file, bool keeps, const char *tags, uint32_t *ticket);
/* True if each expression in these lines matches the member's whole tag. A missing tag is empty. */
HEARSAY_API bool hearsay_item_is_for(const char *tags, const struct hearsay_member *member);
/* Removes the item of this name from all folders. The withdrawal travels as an empty item, whose id is written to `id`. Errors: ITEMS_OFF,
 * UNKNOWN_ITEM, NO_MEMORY. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_withdraw_item(struct hearsay_uv *uv, const char *name,
                                                                    char id[HEARSAY_ITEM_ID_DIGITS + 1]);

enum hearsay_install { HEARSAY_INSTALL_DONE = 0, HEARSAY_INSTALL_RUNNING = 1, HEARSAY_INSTALL_FAILED = 2, HEARSAY_INSTALL_NO_HANDLER = 3 };
/* Tells `hearsay send` how the install goes. Report RUNNING during HEARSAY_ITEM to finish later. failure is one line, or NULL. FAILED also
 * answers HEARSAY_ITEM_CHECK, and rejects the item with that reason. False if the item is not being installed or checked. */
HEARSAY_API bool hearsay_uv_report_item(struct hearsay_uv *uv, const char *id, enum hearsay_install install, const char *failure);

/* Answers HEARSAY_ITEM_CHECK, now or later. The driver removes an invalid item. False if no such item waits. */
HEARSAY_API bool hearsay_uv_judge_item(struct hearsay_uv *uv, const char *id, bool is_valid);

enum hearsay_item_state {
    HEARSAY_ITEM_IS_FETCHING = 0,
    HEARSAY_ITEM_IS_CHECKING = 1,
    HEARSAY_ITEM_IS_KEPT = 2,
    HEARSAY_ITEM_IS_WAITING = 3, /* the node cannot store it now, and will try again */
    HEARSAY_ITEM_IS_REJECTED = 4,
    HEARSAY_ITEM_IS_DROPPED = 5 /* replaced, or beyond a limit */
};

/* The texts are valid until the loop runs again. */
struct hearsay_item {
    const char *id, *name;
    const char *from;    /* what the sender calls itself; nothing proves it */
    const char *problem; /* why it is waiting, rejected or dropped; else "" */
    uint64_t size, stored_bytes;
    uint64_t sent_ms; /* Unix time on the sender's clock */
    enum hearsay_item_state state;
};

/* Iterates over the items that this node has or recently dropped, newest first. Start with *position = 0. */
HEARSAY_API bool hearsay_uv_next_item(struct hearsay_uv *uv, size_t *position, struct hearsay_item *item);

/* The texts are valid until the next call about items. */
struct hearsay_item_details {
    const char *path;    /* of the file, while the item is CHECKING or KEPT */
    const char *tags;    /* "" = it is for all members */
    const char *failure; /* why the install failed; else "" */
    enum hearsay_install install;
    bool keeps, is_withdrawal;
    bool is_for_others; /* this node only passes it on: its tags do not match, or a newer version is for this node */
    bool is_queued;     /* it is WAITING only until other transfers or installs end */
};
/* False if the node has no record of this id. */
HEARSAY_API bool hearsay_uv_item_details(struct hearsay_uv *uv, const char *id, struct hearsay_item_details *details);

/* Hears what no event tells: that the node removed, repaired or gave up an item. `change` says why, in words for a log. It may run inside
 * hearsay_uv_judge_item and hearsay_uv_withdraw_item, and must only read from the driver. */
typedef void (*hearsay_uv_item_watcher)(void *user, const struct hearsay_item *item, const char *change);
HEARSAY_API void hearsay_uv_watch_items(struct hearsay_uv *uv, hearsay_uv_item_watcher watcher, void *user);

#ifdef __cplusplus
}
#endif

#endif
