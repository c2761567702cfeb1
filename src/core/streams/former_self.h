/* SPDX-License-Identifier: MIT
 *
 * Finds out that the rival for our name is this node itself. A host can have two addresses. If it restarts at the other one, the old one
 * still answers the probes, so the cluster would keep the name there for ever. There are two signs:
 *  - Our question to the rival comes back to us, with our own address as its source. A real twin asks with its own address.
 *  - A member probes us, and afterwards still lists our name as alive elsewhere. This also works behind NAT, and for plain memberlist.
 *
 * The node then says goodbye for the old entry, and returns a second later, as after any move.
 */
#ifndef HEARSAY_STREAMS_FORMER_SELF_H
#define HEARSAY_STREAMS_FORMER_SELF_H

#include "core/turn/turn.h"
#include "core/wire/message.h"

struct streams;

struct former_self {
    struct hearsay_address asked_as; /* our address when we last asked a rival; size 0 = we never did */
    struct hearsay_address prober;   /* a member that has probed us while we were displaced; size 0 = none */
    uint32_t incarnation;            /* of the rival's claim */
    uint32_t goodbyes;               /* said so far */
    bool is_goodbye_untold;
    struct timer timer; /* ends a goodbye */
};

/* The cluster has our name with this incarnation at another address. */
void former_self_on_rival(struct streams *s, uint32_t incarnation);
/* We ask the rival whether it answers to our name. */
void former_self_on_question(struct streams *s);
/* True if this ping on a stream is that question. It must get no answer. */
bool former_self_on_ping(struct streams *s, struct turn *turn, const struct message_ping *ping);
/* The member in this slot has probed us by name. */
void former_self_on_probe(struct streams *s, const struct turn *turn, uint32_t slot);
/* The member whose list would tell whether that probe was for the rival, or MEMBERS_NONE. */
uint32_t former_self_witness(struct streams *s);
/* We have merged a list that we asked for. is_given: it has our name as alive at another address. */
void former_self_on_list(struct streams *s, struct turn *turn, const struct hearsay_address *from, bool is_given);

/* True once if the caller shall exchange lists with a few members now. They may ignore our datagrams. */
bool former_self_take_goodbye(struct streams *s);
/* True if the goodbye is still ours to end. The caller then joins again from our own address. */
bool former_self_may_return(const struct streams *s, const struct turn *turn);

#endif
