/* SPDX-License-Identifier: MIT
 *
 * Finds out whose view an address gave, where the view itself does not tell: it has two members at that address, or none. A node answers
 * only pings for its own name, so the names that nobody has reached are tried there. This also shows a member whose advertised address is
 * wrong, since it then answers at a seed's address and not at its own.
 */
#ifndef HEARSAY_CLI_IDENTITIES_H
#define HEARSAY_CLI_IDENTITIES_H

#include "cli/doctor/census.h"

#define IDENTITIES_TRIES_MAX 512

/* Call it after all looks, and before silent addresses are given to their members. */
void identities_find(struct census *c, const struct look_rules *rules);

#endif
