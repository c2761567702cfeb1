/* SPDX-License-Identifier: MIT
 *
 * Pings over streams, ours and those of others: the last resort of a probe, connection checks, and the connections that watch.h holds open.
 */
#ifndef HEARSAY_DETECTOR_STREAM_PINGS_H
#define HEARSAY_DETECTOR_STREAM_PINGS_H

#include "core/detector/detector.h"

void stream_pings_init(struct detector *d);

#endif
