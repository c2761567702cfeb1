/* SPDX-License-Identifier: MIT
 *
 * Whom to tell: memberlist's gossip ticks, and the eager first copies of a new rumour. What is told lies in spread/rumors.
 * No tick runs when there is nothing to tell.
 */
#ifndef HEARSAY_MEMBERSHIP_GOSSIP_H
#define HEARSAY_MEMBERSHIP_GOSSIP_H

#include "core/membership/claims.h"

void gossip_on_tick(struct membership *b, struct turn *turn);
/* One round outside the ticks, which leaves out suspects and the dead. */
void gossip_to_living(struct membership *b, struct turn *turn);
/* What is due at once leaves with the turn that brought it, and waits for no timer of the host. */
void gossip_flush(struct membership *b, struct turn *turn);
void gossip_on_eager(struct membership *b, struct turn *turn);

#endif
