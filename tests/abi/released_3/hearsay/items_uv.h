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

/* A name has 1 to 255 bytes, no slash and no control character, and it does not begin with a dot. */
HEARSAY_API bool hearsay_item_name_is_valid(const char *name);

/* Copies the file into items_dir and offers it. With takes_file the driver moves the file instead, and removes it on failure; it must be on
 * the same file system. HEARSAY_ITEM or HEARSAY_ITEM_FAILED follows with *ticket (may be NULL). Errors: ITEMS_OFF, ITEM_NAME, NULL,
 * NO_MEMORY. */
HEARSAY_MUST_CHECK HEARSAY_API hearsay_err hearsay_uv_send_item(struct hearsay_uv *uv, const char *name, const char *path, bool takes_file,
                                                                uint32_t *ticket);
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
    const char *problem; /* why it is waiting or dropped; else "" */
    uint64_t size, stored_bytes;
    uint64_t sent_ms; /* Unix time on the sender's clock */
    enum hearsay_item_state state;
};

/* Iterates over the items that this node has or recently dropped, newest first. Start with *position = 0. */
HEARSAY_API bool hearsay_uv_next_item(struct hearsay_uv *uv, size_t *position, struct hearsay_item *item);

#ifdef __cplusplus
}
#endif

#endif
