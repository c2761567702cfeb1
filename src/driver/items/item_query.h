/* SPDX-License-Identifier: MIT
 *
 * Answers the query by which `hearsay send` asks how far each member is with an item. The driver does it, so agents and programs answer
 * alike. doc/items-wire.md has the fields.
 */
#ifndef HEARSAY_DRIVER_ITEM_QUERY_H
#define HEARSAY_DRIVER_ITEM_QUERY_H

#include <hearsay/items_uv.h>

/* True if the event was that query. */
bool item_query_answer(struct hearsay_uv *uv, const struct hearsay_event *event);

#endif
