/* SPDX-License-Identifier: MIT
 *
 * A member's datagrams may come from another address than it advertises, because of NAT or because its host has several. If we ping the
 * advertised address and the ack comes from another, that one becomes the member's alias. Datagrams from an alias then count as coming from
 * the advertised address, so our answers still go only to addresses in the member list.
 */
#ifndef HEARSAY_DETECTOR_ALIASES_H
#define HEARSAY_DETECTOR_ALIASES_H

#include "core/membership/members.h"

struct detector;

/* Returns the advertised address of the member that has this alias. Any other address comes back unchanged. */
struct hearsay_address aliases_resolve(const struct detector *d, const struct hearsay_address *from);
/* A ping from an unknown address names this member as its sender. We ping the member, since its ack shows its real source address. */
void aliases_on_claim(struct detector *d, struct turn *turn, uint32_t slot);
/* The member's own ack came from this address. Returns true if the address is now its alias. */
bool aliases_on_ack(struct detector *d, struct turn *turn, uint32_t slot, const struct hearsay_address *from);
/* The member has joined, moved or died. It loses its alias, and so does any member whose alias is this member's address. */
void aliases_on_change(struct detector *d, uint32_t slot);

#endif
