/* SPDX-License-Identifier: MIT
 *
 * Crashes noticed at once. Each member keeps a few idle connections to others (watch_ring.h says to whom); the kernel closes them when a
 * process ends, so both sides hear of it within milliseconds. That, and any suspicion about somebody whom we watch, begins a check
 * (connection_check.h). Go members take no idle connections, but are checked too.
 *
 * It knows no sockets: stream_pings.c opens them.
 */
#ifndef HEARSAY_DETECTOR_WATCH_H
#define HEARSAY_DETECTOR_WATCH_H

#include "core/membership/abilities.h"
#include "core/detector/connection_check.h"

#define WATCH_HELD_MAX 24 /* in both directions together */

/* An idle connection. */
struct held {
    uint32_t slot, stream; /* stream 0 = free place */
    bool is_inbound, is_open;
    uint8_t attempts;
    uint64_t until; /* not open: no other attempt before this */
};

struct watch {
    struct detector *detector;
    struct abilities *abilities;
    struct connection_checks checks;
    struct timer timer;  /* number 0: look who is to be watched */
    uint64_t reach;      /* how far before us on the ring those stand whom we watch */
    uint64_t busy_until; /* each round adds to this; rounds follow a change at once while it is near */
    struct held held[WATCH_HELD_MAX];
    bool is_on;
};

void watch_init(struct watch *w, struct detector *d, struct abilities *abilities, const struct hearsay_options *options);
void watch_deinit(struct watch *w, struct turn *turn);

/* A member changed, or showed that it can watch. */
void watch_on_change(struct watch *w, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);
void watch_on_able(struct watch *w, struct turn *turn, uint32_t slot);
/* Datagrams reach nobody: keeps tunnels to the neighbours open, and repeats the questions that they never got. */
void watch_on_tcp_only(struct watch *w, struct turn *turn);
void watch_on_timer(struct watch *w, struct turn *turn, uint32_t number);

/* Somebody asks us to keep its connection open. False: it is no member, or there are enough. */
bool watch_on_hold(struct watch *w, uint32_t slot, const struct hearsay_address *from, uint32_t stream);
/* Somebody asks whether we are refused a connection too. */
void watch_on_request(struct watch *w, struct turn *turn, const struct message_indirect_ping *request, const struct hearsay_address *from);
/* What became of a stream that we opened, or that is held for another. True: it is meant to stay open. */
bool watch_on_connected(struct watch *w, struct turn *turn, uint32_t stream);
bool watch_on_held(struct watch *w, uint32_t stream);
void watch_on_declined(struct watch *w, struct turn *turn, uint32_t stream);
void watch_on_closed(struct watch *w, struct turn *turn, uint32_t stream, bool is_refused);
/* The other side ends it, and lives. */
void watch_on_goodbye(struct watch *w, uint32_t stream);

#endif
