/* SPDX-License-Identifier: MIT
 *
 * A trouble is a fault of the network that this node has measured, such as blocked UDP. The list of problems puts troubles into words. If
 * the paths to nearly all members have the same trouble, the node reports it once, as its own.
 */
#ifndef HEARSAY_DETECTOR_TROUBLES_H
#define HEARSAY_DETECTOR_TROUBLES_H

#include "core/detector/network/paths.h"
#include "core/wire/message.h"
#include <hearsay/network.h>

struct detector;

/* Evidence about this node itself. */
struct troubles {
    uint8_t misses;            /* one bit for each of the last probes that had no direct answer in time */
    struct episode unreached;  /* members answered us over TCP, while nobody reached our address */
    struct episode complaints; /* members said that they cannot connect to us; count: 1, or 2 for several members */
    uint32_t complainer;       /* the slot of the member that complained last */
    bool is_reached;           /* a ping came to our address, and no member has said since that it gets no answer there */
};

void troubles_on_probe(struct troubles *t, bool is_missed);
void troubles_on_failure(struct detector *d, struct turn *turn, uint32_t slot);
/* A ping for this node arrived. slot: of its sender, or MEMBERS_NONE. */
void troubles_on_ping(struct detector *d, struct turn *turn, uint32_t slot, const struct message_ping *ping,
                      const struct hearsay_address *from, bool is_tunnelled);
/* A member was heard over TCP only. If this lasts and no ping reaches our address, that address is probably wrong. */
void troubles_on_tcp_only(struct troubles *t, const struct turn *turn);
/* Are so many paths bad, and so many probes missed, that the fault must lie with this node? */
bool troubles_are_own(const struct troubles *t, uint32_t bad_paths);
/* Forgets old evidence. */
void troubles_on_round(struct detector *d, const struct turn *turn);

void troubles_each(const struct detector *d, const struct turn *turn, hearsay_trouble_visitor *visit, void *context);
/* A ping or a tunnel came over TCP. slot: of its sender, or MEMBERS_NONE. */
void troubles_on_tcp_ping(struct troubles *t, uint32_t slot);

#endif
