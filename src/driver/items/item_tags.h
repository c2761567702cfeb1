/* SPDX-License-Identifier: MIT
 *
 * The tags that choose the members for an item: lines KEY=REGEXP. hearsay_item_is_for in items_uv.h matches them.
 */
#ifndef HEARSAY_DRIVER_ITEM_TAGS_H
#define HEARSAY_DRIVER_ITEM_TAGS_H

#include <hearsay/items_uv.h>

/* Errors: TOO_LARGE, TAG. */
hearsay_err item_tags_check(const char *tags);

#endif
