/* SPDX-License-Identifier: MIT
 *
 * Some values of the probe options are within their ranges, but break failure detection. They are no reason to stop a host, so a node must
 * still start. It replaces these values, and records each for the list of problems.
 */
#ifndef HEARSAY_DETECTOR_CORRECTIONS_H
#define HEARSAY_DETECTOR_CORRECTIONS_H

#include <hearsay/network.h>

#define CORRECTIONS_MAX 4

struct corrections {
    struct hearsay_correction list[CORRECTIONS_MAX];
    uint32_t count;
};

void corrections_apply(struct corrections *c, struct hearsay_options *options);

#endif
