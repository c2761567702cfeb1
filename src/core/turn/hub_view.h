/* SPDX-License-Identifier: MIT
 *
 * What the diagnosis may know about hubs. These views of a node are no public API; src/core/node/views.c has them.
 */
#ifndef HEARSAY_TURN_HUB_VIEW_H
#define HEARSAY_TURN_HUB_VIEW_H

#include "core/base/virtual_address.h"

#include <hearsay/hearsay.h>

static inline bool hub_view_is_hub(const struct hearsay_member *member)
{
    struct hearsay_bytes value;
    return !address_is_virtual(&member->address) && hearsay_find_tag(member, "hearsay_hub", &value) &&
           bytes_equal(value, bytes_of_string("1"));
}

/* Empty if it has none. */
static inline struct hearsay_bytes hub_view_segment(const struct hearsay_member *member)
{
    struct hearsay_bytes value;
    return hearsay_find_tag(member, "hearsay_segment", &value) ? value : bytes_of(NULL, 0);
}

struct hub_view {
    bool is_on;     /* the node has heard of a hub or of a virtual address */
    bool can_serve; /* its settings would let it be a hub */
    bool has_key;
    bool is_hub;
    bool has_line; /* a connection to some hub works */
};

struct hub_view views_hubs(const struct hearsay_node *node);
/* Does the node reach this address only through hubs? */
bool views_is_behind_hubs(const struct hearsay_node *node, const struct hearsay_address *address);
/* For a hub: does its line to that hub work, or does it have a route to that other member? */
bool views_hub_reaches(const struct hearsay_node *node, const struct hearsay_member *member);

#endif
