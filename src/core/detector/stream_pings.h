/* SPDX-License-Identifier: MIT
 *
 * Pings over TCP, in both directions. They serve as the last resort of a probe, as connection checks, and to open the idle connections
 * of watch.h.
 */
#ifndef HEARSAY_DETECTOR_STREAM_PINGS_H
#define HEARSAY_DETECTOR_STREAM_PINGS_H

#include "core/detector/detector.h"

void stream_pings_init(struct detector *d);

#endif
