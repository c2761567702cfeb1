/* SPDX-License-Identifier: MIT
 *
 * Decides whether this node looks into a change of another member: a suspicion, a refutation or a failure. In a large cluster only a
 * random sample of the members does.
 */
#ifndef HEARSAY_DETECTOR_WITNESS_H
#define HEARSAY_DETECTOR_WITNESS_H

#include "core/membership/claims.h"

struct detector;

void witness_on_change(struct detector *d, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);

#endif
