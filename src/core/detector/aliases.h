/* SPDX-License-Identifier: MIT
 *
 * A member is known by its name. Its datagrams may come from another address than it advertises: the host has several, or something
 * translates them. That address becomes its alias when an ack comes from there for a ping that went to the advertised address. Datagrams
 * from an alias then count as coming from the advertised address. So answers never go to an address that the member list does not have.
 */
#ifndef HEARSAY_DETECTOR_ALIASES_H
#define HEARSAY_DETECTOR_ALIASES_H

#include "core/membership/members.h"

struct detector;

/* The advertised address of the member whose alias this is; else the address itself. */
struct hearsay_address aliases_resolve(const struct detector *d, const struct hearsay_address *from);
/* A ping from there claims to come from this member. The member is asked, and its ack shows where it speaks from. */
void aliases_on_claim(struct detector *d, struct turn *turn, uint32_t slot);
/* The member's own ack came from there. True if that is its alias now. */
bool aliases_on_ack(struct detector *d, struct turn *turn, uint32_t slot, const struct hearsay_address *from);
/* The member has come, moved or gone. It loses its alias, and its address is nobody's alias. */
void aliases_on_change(struct detector *d, uint32_t slot);

#endif
