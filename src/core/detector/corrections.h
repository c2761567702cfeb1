/* SPDX-License-Identifier: MIT
 *
 * Options that are each in range can together switch failure detection off. A node starts with them all the same, since earlier releases
 * did. It replaces the useless values and keeps a record for the list of problems.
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
