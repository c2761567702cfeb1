/* SPDX-License-Identifier: MIT
 *
 * Keeps incarnations usable for as long as a member exists. A member must always be able to refute, however far an earlier process of
 * its name has counted, and whatever a faulty node claims.
 */
#ifndef HEARSAY_MEMBERSHIP_INCARNATIONS_H
#define HEARSAY_MEMBERSHIP_INCARNATIONS_H

#include "core/membership/claims.h"

/* Gives this node an incarnation above its own and above `known`, and returns it. */
uint32_t incarnations_raise(struct members *m, const struct turn *turn, uint32_t known);
/* Is this incarnation of the member too far ahead to be believed? Counts the drop. */
bool incarnations_is_leap(const struct members *m, struct turn *turn, uint32_t slot, uint32_t incarnation,
                          const struct claim_source *source);

#endif
