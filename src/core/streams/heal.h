/* SPDX-License-Identifier: MIT
 *
 * Heals a partition when the address of a failed member answers to its name again. This node first checks that the list there belongs to
 * our cluster, and then exchanges lists twice.
 */
#ifndef HEARSAY_STREAMS_HEAL_H
#define HEARSAY_STREAMS_HEAL_H

#include "core/streams/streams.h"

void heal_begin(struct streams *s, struct turn *turn, const struct identity *target);

#endif
