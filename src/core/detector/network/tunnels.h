/* SPDX-License-Identifier: MIT
 *
 * A tunnel carries datagrams over TCP. Where datagrams do not reach a member (survey.h), a copy of each goes through a connection, and the
 * member sends its own back the same way. The datagram still leaves over UDP: the protocol tolerates duplicates, so a tunnel that stalls
 * does no harm. Tunnels open on demand, and the one that was idle longest makes room for a new one. internals/membership-wire.md has the
 * messages.
 *
 * Differs: memberlist falls back to TCP for pings only. Its rumours then wait for the next exchange of lists.
 */
#ifndef HEARSAY_DETECTOR_TUNNELS_H
#define HEARSAY_DETECTOR_TUNNELS_H

#include "core/turn/turn.h"

struct detector;
struct tunnel;

struct tunnels {
    struct tunnel *first; /* the one that was used last comes first */
    uint32_t count;
    uint64_t warm_until; /* the node renews its warm tunnels at this time; 0 = UDP works */
};

/* Starts to accept tunnels and to copy outgoing datagrams into them, if the options allow tunnels. */
void tunnels_init(struct detector *d, struct turn *turn);
void tunnels_deinit(struct tunnels *all, const struct hearsay_allocator *memory);
/* The member answered a ping over TCP, so we know whether it takes tunnels. */
void tunnels_on_tcp_ack(struct detector *d, struct turn *turn, uint32_t slot);
/* Opens the tunnel to this member before it is needed, or keeps it open. */
void tunnels_keep_warm(struct detector *d, struct turn *turn, uint32_t slot);
/* Closes the open tunnels to a silent member. A new connection recovers sooner than one that waits for TCP's next retransmission. */
void tunnels_reset(struct detector *d, struct turn *turn, uint32_t slot);
void tunnels_on_round(struct detector *d, struct turn *turn);

#endif
