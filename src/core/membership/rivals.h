/* SPDX-License-Identifier: MIT
 *
 * Two alive claims about one member are *rivals* if its incarnation cannot tell which is right. The member is then asked.
 */
#ifndef HEARSAY_MEMBERSHIP_RIVALS_H
#define HEARSAY_MEMBERSHIP_RIVALS_H

#include "core/membership/claims.h"

/* This claim is no newer than what we know. */
void rivals_on_old_alive(struct membership *b, struct turn *turn, uint32_t slot, const struct message_alive *claim,
                         const struct claim_source *source);
/* A packet of the member has shown whether it tells its life. Asks for the life if this node is not sure of it. */
void rivals_ask_life(struct membership *b, struct turn *turn, uint32_t slot, bool tells_life);

#endif
