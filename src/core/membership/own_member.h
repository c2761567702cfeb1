/* SPDX-License-Identifier: MIT
 *
 * This node's own entry among the members. Each change is announced with a new incarnation. The calls fail only without memory.
 */
#ifndef HEARSAY_MEMBERSHIP_OWN_MEMBER_H
#define HEARSAY_MEMBERSHIP_OWN_MEMBER_H

#include "core/membership/claims.h"

bool own_member_enter(struct membership *b, struct turn *turn, const struct hearsay_options *o);
bool own_member_set_meta(struct membership *b, struct turn *turn, struct hearsay_bytes meta);
bool own_member_move(struct membership *b, struct turn *turn, const struct hearsay_address *address);

#endif
