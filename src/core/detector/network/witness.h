/* SPDX-License-Identifier: MIT
 *
 * Decides whether this node measures the path to a member that was suspected or cleared. In a large cluster only a random sample of the
 * members does. These are not the witnesses of connection_check.h.
 */
#ifndef HEARSAY_DETECTOR_WITNESS_H
#define HEARSAY_DETECTOR_WITNESS_H

#include "core/membership/claims.h"

struct detector;

void witness_on_change(struct detector *d, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);

#endif
