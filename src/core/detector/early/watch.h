/* SPDX-License-Identifier: MIT
 *
 * The watch notices crashes at once. Each member keeps a few idle connections to others, which watch_ring.h chooses. The kernel closes
 * them when a process ends, so the other side learns of it within milliseconds. A closed connection starts a check (connection_check.h).
 * Members that run memberlist or Serf take no idle connections, so a suspicion starts their check.
 *
 * This file uses no streams itself; stream_pings.c opens them.
 */
#ifndef HEARSAY_DETECTOR_WATCH_H
#define HEARSAY_DETECTOR_WATCH_H

#include "core/membership/abilities.h"
#include "core/detector/early/connection_check.h"

/* A node holds at most this many idle connections, in both directions together. RING_MOST places are reserved for those that it opens
 * itself, so a much lower limit would turn away the members that want to watch it. */
#define WATCH_HELD_MAX 24

/* An idle connection. */
struct held {
    uint32_t slot, stream; /* stream 0 = the entry is free */
    bool is_inbound, is_open;
    uint8_t attempts;
    uint64_t until; /* while it is not open: the earliest time for the next attempt */
};

struct watch {
    struct detector *detector;
    struct abilities *abilities;
    struct connection_checks checks;
    struct timer timer;  /* number 0: review which members to watch */
    uint64_t reach;      /* we watch the members up to this distance before us on the ring */
    uint64_t busy_until; /* a token bucket for reviews; while it has tokens, a review follows a join at once */
    struct held held[WATCH_HELD_MAX];
    bool is_on;
};

void watch_init(struct watch *w, struct detector *d, struct abilities *abilities, const struct hearsay_options *options);

/* A member changed, or showed that it can watch. */
void watch_on_change(struct watch *w, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);
void watch_on_able(struct watch *w, struct turn *turn, uint32_t slot);
/* Datagrams reach nobody. Keeps the tunnels to the neighbours open, and asks them again for their abilities. */
void watch_on_tcp_only(struct watch *w, struct turn *turn);
void watch_on_timer(struct watch *w, struct turn *turn, uint32_t number);

/* A member asks us to keep its connection open. Returns false if the sender is no member, or if we hold enough connections. */
bool watch_on_hold(struct watch *w, uint32_t slot, const struct hearsay_address *from, uint32_t stream);
/* A member asks us, as a witness, whether another member refuses our connection too. */
void watch_on_request(struct watch *w, struct turn *turn, const struct message_indirect_ping *request, const struct hearsay_address *from);
/* These report the outcome of a stream that we opened or hold for another member. True means that the stream should stay open. */
bool watch_on_connected(struct watch *w, struct turn *turn, uint32_t stream);
bool watch_on_held(struct watch *w, uint32_t stream);
void watch_on_declined(struct watch *w, struct turn *turn, uint32_t stream);
void watch_on_closed(struct watch *w, struct turn *turn, uint32_t stream, bool is_refused);
/* The other side closes the connection on purpose, so its process lives. */
void watch_on_goodbye(struct watch *w, uint32_t stream);

#endif
