/* SPDX-License-Identifier: MIT
 *
 * Decides whether a connection to a hub works, when it needs a heartbeat, and which hub to dial. The functions are pure: uplinks.c gathers
 * the facts at each tick, which comes four times per heartbeat interval, and acts on the answers.
 *
 * TCP needs minutes to notice a dead peer, but a member behind a silent hub is suspected within seconds. So the node sends heartbeats,
 * which the hub repeats. A member needs one connection that works, and a hub needs one to every other hub. Until it has them, it dials. It
 * keeps a silent connection meanwhile, because that may recover first.
 *
 * For example, the interval is 1 s, and a device is attached to hub A when A loses power. After 0.75 s of silence the device sends a
 * heartbeat. After 1.5 s the connection no longer works, and the device dials B or C at random, the other one at the next tick, and A last.
 * It attaches to the first that answers, and closes all other connections.
 */
#ifndef HEARSAY_HUBS_UPLINK_RULES_H
#define HEARSAY_HUBS_UPLINK_RULES_H

#include <stdint.h>

/* The pause between two attempts at one hub doubles at most this many times. With fewer doublings, all members would keep dialling a hub
 * that is down; with more, they would find it late when it returns. */
#define UPLINK_DOUBLINGS 4

/* The connection to one hub. */
struct connection_facts {
    bool is_attached;      /* the hub has welcomed us, and the connection is still open */
    int64_t interval_us;   /* uplink_rules_interval_us */
    uint64_t handshake_us; /* from dialling to the welcome */
    int64_t silent_us;     /* since any frame arrived */
    int64_t unanswered_us; /* since the hub last repeated a heartbeat, or welcomed us */
    int64_t heartbeat_age_us;
    bool awaits_frame; /* no frame has arrived since our last heartbeat */
};

/* One hub that this node might dial. */
struct dial_facts {
    struct connection_facts connection;
    bool is_dialling; /* an attempt is under way */
    bool is_pausing;  /* the pause since the start of the last attempt is not over */
    bool is_gone;     /* the member list says that it has failed or left */
    bool may_be_back; /* we have only just learned of it, and its segment has members but no living hub */
    bool are_we_hub;
};

enum dial_priority { DIAL_FIRST, DIAL_LAST, DIAL_NEVER };

/* What a frame carries. */
enum frame_class {
    FRAME_STREAM_DATA,
    FRAME_OTHER_CELL, /* a datagram such as a ping, or the opening, acknowledgement or end of a stream */
    FRAME_CONTROL     /* a heartbeat or a route */
};

/* The time between two heartbeats on an idle connection. */
uint64_t uplink_rules_interval_us(uint32_t probe_interval_ms);
bool uplink_rules_works(const struct connection_facts *c);
bool uplink_rules_needs_heartbeat(const struct connection_facts *c);

/* Is an attempt at this hub due? */
bool uplink_rules_may_dial(const struct dial_facts *hub);
/* Orders the hubs that may be dialled. Chance decides among equals, so that the members of a lost hub spread over all that remain. */
enum dial_priority uplink_rules_priority(const struct dial_facts *hub);
/* The shortest pause after the start of an attempt. failures: the attempts before it, up to UPLINK_DOUBLINGS. */
uint64_t uplink_rules_pause_us(uint64_t interval_us, uint32_t failures);

/* A connection drops a frame of this class if more bytes than this are waiting. window: the bytes at which it is no longer read. */
uint64_t uplink_rules_queue_limit(enum frame_class frame, uint64_t window);

#endif
