/* SPDX-License-Identifier: MIT
 *
 * Checks what an alive claim says about a member, before anybody believes it.
 */
#ifndef HEARSAY_MEMBERSHIP_CLAIM_CHECKS_H
#define HEARSAY_MEMBERSHIP_CLAIM_CHECKS_H

#include "core/membership/claims.h"

/* May a member have this name, address, meta and versions? Counts the drop if not. */
bool claim_checks_is_sound(struct turn *turn, const struct message_alive *claim, bool is_known);
/* Does the option plain_names allow this name? */
bool claim_checks_allow_name(const struct turn *turn, struct hearsay_bytes name);

#endif
