/* SPDX-License-Identifier: MIT
 *
 * Decides how each kind of message leaves this node: to its successors on the rings, to random members, or both. route.c has the
 * table.
 */
#ifndef HEARSAY_SPREAD_ROUTE_H
#define HEARSAY_SPREAD_ROUTE_H

#include "core/spread/conditions.h"

enum traffic {
    TRAFFIC_CLAIM, /* and Serf's intents */
    TRAFFIC_WRITE,
    TRAFFIC_BURST, /* more writes than datagrams may carry; the rings use streams, and random copies travel as single writes */
    TRAFFIC_EVENT,
    TRAFFIC_QUERY, /* it shares the queue and the packets of events, so its row decides only about random gossip */
    TRAFFIC_LARGE_EVENT,
    TRAFFIC_KINDS
};

struct route {
    bool uses_rings;
    bool adds_random;    /* random members get copies */
    bool has_few_copies; /* random gossip ends after retransmit_mult copies, since the rings and repair bring the rest */
    bool resends_recent; /* a packet also repeats what has just left */
    bool is_paced;       /* it leaves at eager_packets_per_second */
    bool repeats_by_id;  /* a repeat only offers ids, even to members that are not known to take offers */
};

/* conditions: a set of enum condition. */
struct route route_under(enum traffic traffic, unsigned conditions);

static inline struct route route_for(enum traffic traffic, const struct turn *turn)
{
    return route_under(traffic, conditions_present(turn));
}

/* Do the rings carry claims, at least when no crowd is joining? */
bool route_has_rings_for_claims(const struct turn *turn);

#endif
