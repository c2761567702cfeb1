/* SPDX-License-Identifier: MIT
 *
 * Another address claims our name. This node finds out whether somebody answers to the name there.
 * Differs: memberlist and Serf believe the others' lists. But a node that returns at another address finds its former self in them.
 */
#ifndef HEARSAY_STREAMS_DISPUTE_H
#define HEARSAY_STREAMS_DISPUTE_H

#include "core/streams/streams.h"

#define DISPUTE_EXCHANGE_US 2000000u /* lists are exchanged this often during a dispute, since the name may become free */

void dispute_on_rival(struct streams *s, struct turn *turn, const struct hearsay_address *rival);

#endif
