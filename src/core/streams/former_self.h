/* SPDX-License-Identifier: MIT
 *
 * Detects that the rival for our name is this node itself. A host can have two addresses. If the node restarts at the other one, the old
 * one still answers the probes, so the cluster would keep the name there for ever. There are two signs:
 *  - Our ping to the rival comes back to us, with our own address as its source. A real rival pings from its own address.
 *  - A member probes us, and afterwards still lists our name as alive elsewhere. This also works behind NAT, and for plain memberlist.
 *
 * The node then sends a leave message (the goodbye) for the old entry, and returns a second later, as after any move.
 */
#ifndef HEARSAY_STREAMS_FORMER_SELF_H
#define HEARSAY_STREAMS_FORMER_SELF_H

#include "core/turn/turn.h"
#include "core/wire/message.h"

struct streams;

struct former_self {
    struct hearsay_address asked_as; /* our address when we last asked a rival; size 0 = we never did */
    struct hearsay_address prober;   /* a member that has probed us in PHASE_DISPLACED; size 0 = none */
    uint32_t incarnation;            /* of the rival's claim */
    uint32_t goodbyes;               /* how many leave messages we have sent for the old entry */
    bool is_goodbye_untold;          /* see former_self_take_goodbye */
    struct timer timer;              /* fires when the node may return */
};

/* The cluster has our name with this incarnation at another address. */
void former_self_on_rival(struct streams *s, uint32_t incarnation);
/* We ask the rival whether it answers to our name. */
void former_self_on_question(struct streams *s);
/* Returns true if this ping on a stream is our own question to the rival. The caller must not answer it. */
bool former_self_on_ping(struct streams *s, struct turn *turn, const struct message_ping *ping);
/* The member in this slot has probed us by name. */
void former_self_on_probe(struct streams *s, const struct turn *turn, uint32_t slot);
/* Returns the member that probed us, or MEMBERS_NONE. Its list shows whether the probe was meant for the rival's address. */
uint32_t former_self_witness(struct streams *s);
/* We have merged a list that we asked for. is_given: it has our name as alive at another address. */
void former_self_on_list(struct streams *s, struct turn *turn, const struct hearsay_address *from, bool is_given);

/* Returns true once after a goodbye. The caller then exchanges lists with a few members, because they may ignore our datagrams. */
bool former_self_take_goodbye(struct streams *s);

#endif
