/* SPDX-License-Identifier: MIT
 *
 * Decides whether this node measures the path to a member that was suspected or cleared. In a large cluster only a random sample of the
 * members does.
 */
#ifndef HEARSAY_DETECTOR_PATH_SAMPLING_H
#define HEARSAY_DETECTOR_PATH_SAMPLING_H

#include "core/membership/claims.h"

struct detector;

void path_sampling_on_change(struct detector *d, struct turn *turn, uint32_t slot, enum member_change change,
                             const struct hearsay_cause *cause);

#endif
