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

/* An open line. A node numbers its attachments from 1, whichever side has dialled. */
struct hub_attachment {
    uint64_t number;                /* 0 = there is none */
    const char *name;               /* of the other side; valid until the node's next input */
    struct hearsay_address address; /* of the other side, as the connection shows it */
    bool is_uplink;                 /* this node has dialled */
};

struct hub_view views_hubs(const struct hearsay_node *node);
/* Does the node reach this address only through hubs? */
bool views_is_behind_hubs(const struct hearsay_node *node, const struct hearsay_address *address);
/* For a hub: does its line to that hub work, or does it have a route to that other member? */
bool views_hub_reaches(const struct hearsay_node *node, const struct hearsay_member *member);
/* The number of the latest attachment, whose line may be closed by now. */
uint64_t views_last_attachment(const struct hearsay_node *node);
/* The open line with the lowest number above `after`. */
struct hub_attachment views_next_attachment(const struct hearsay_node *node, uint64_t after);
/* Counts the members that use this hub, without other hubs. */
uint32_t views_attached_members(const struct hearsay_node *node);

#endif
