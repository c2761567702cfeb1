/* SPDX-License-Identifier: MIT
 *
 * A failed member's address answers to its name. This node first looks whether the list there is of our cluster, and then exchanges lists
 * twice.
 */
#ifndef HEARSAY_STREAMS_HEAL_H
#define HEARSAY_STREAMS_HEAL_H

#include "core/streams/streams.h"

void heal_begin(struct streams *s, struct turn *turn, const struct identity *target);

#endif
