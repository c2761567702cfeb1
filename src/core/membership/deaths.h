/* SPDX-License-Identifier: MIT
 *
 * Keeps old claims from reviving a dead member, without locking out one that lives. An alive claim about a dead or departed member must
 * be newer than its tombstone. The node tells that member of its death, so that it can refute with a higher incarnation if it lives.
 * Differs: after its purge, memberlist believes any claim about a member, so one node that missed the death revives it for all.
 */
#ifndef HEARSAY_MEMBERSHIP_DEATHS_H
#define HEARSAY_MEMBERSHIP_DEATHS_H

#include "core/membership/claims.h"

/* Tells the member at this address that we list it as dead, so that it can refute. */
void deaths_tell(const struct membership *b, struct turn *turn, uint32_t slot, const struct hearsay_address *to);
/* If this node has said goodbye and its leave is not over yet, says it again to this address. */
void deaths_repeat_goodbye(const struct membership *b, struct turn *turn, const struct hearsay_address *to);
/* Remembers another address of the member for a while, because nodes learn of a move at different times. */
void deaths_note_address(struct membership *b, uint32_t slot, const struct hearsay_address *address);
/* Returns true if the claim is not newer than the tombstone. The node then tells the member and the claim's source of the death. It returns
 * false for two kinds that claims.c judges: a member's own claims, and gossip about a member that is still listed. `slot` is MEMBERS_NONE
 * if the name is unknown. */
bool deaths_refuse_claim(struct membership *b, struct turn *turn, uint32_t slot, const struct message_alive *claim,
                         const struct claim_source *source);
/* The claim accuses this node. Sends our refutation directly to the accuser. We may list the accuser as dead too, and then gossip
 * would never reach it. */
void deaths_answer_accuser(const struct membership *b, struct turn *turn, const struct message_accusation *claim,
                           const struct claim_source *source);

#endif
