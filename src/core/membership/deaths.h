/* SPDX-License-Identifier: MIT
 *
 * The dead stay dead, and the living are never locked out. A claim that a gone member is alive must be newer than its tombstone. The member
 * is told of its death, and denies it with a higher incarnation if it lives.
 * Differs: after its purge, memberlist believes any claim about a member, so one node that missed the death revives it for all.
 */
#ifndef HEARSAY_MEMBERSHIP_DEATHS_H
#define HEARSAY_MEMBERSHIP_DEATHS_H

#include "core/membership/claims.h"

/* Tells the member at this address that we hold it for dead, so that it may deny it. */
void deaths_tell(const struct membership *b, struct turn *turn, uint32_t slot, const struct hearsay_address *to);
/* True if the claim is too old. Then the member and the teller hear of the death. slot: MEMBERS_NONE if the name is unknown. */
bool deaths_refuse_claim(struct membership *b, struct turn *turn, uint32_t slot, const struct message_alive *claim,
                         const struct claim_source *source);
/* If the claim is about us, its author gets our denial. We may hold the author for dead too, and gossip would never reach it. */
void deaths_answer_accuser(const struct membership *b, struct turn *turn, uint32_t slot, const struct message_accusation *claim,
                           const struct claim_source *source);

#endif
