/* SPDX-License-Identifier: MIT
 *
 * A seed is indirect if no member advertises its address. A Service or a load balancer leads each connection to any member, so one
 * connection shows only one side of a split. Such a seed is therefore asked many times, and each view that differs is kept.
 */
#ifndef HEARSAY_CLI_SAMPLING_H
#define HEARSAY_CLI_SAMPLING_H

#include "cli/doctor/census.h"

/* For the only seed, if it gave no view: that connection may have led to the one bad pod. Replaces the look only if the seed is indirect.
 */
void sampling_try_again(struct look *seed, const struct look_rules *rules);
/* Marks the indirect seeds, and adds looks for their further views. Call it after the looks at the seeds, and before all others. */
void sampling_take(struct census *c, const struct look_rules *rules);
/* Did one address lead to a view with the first member alive, and to one with the second? */
bool sampling_share_an_address(const struct census *c, uint32_t subject, uint32_t other);

#endif
