/* SPDX-License-Identifier: MIT
 *
 * Answers pings and matches acks. These messages come first in a datagram, and decide whether the rumours behind them are believed.
 *
 * An answer goes to the address that a message names only if the datagram came from there or a known member lives there. Otherwise it goes
 * to the sender. One datagram gets at most eight answers. A forged packet therefore cannot flood a third party.
 */
#ifndef HEARSAY_DETECTOR_PINGS_H
#define HEARSAY_DETECTOR_PINGS_H

#include "core/detector/detector.h"
#include "core/wire/packet.h"

/* One received datagram. */
struct arrival {
    struct detector *detector;
    struct turn *turn;
    struct hearsay_address *from; /* an alias is replaced: see aliases.h */
    uint32_t speaker;             /* the member that its mark or its ping names, or MEMBERS_NONE */
    uint64_t sum, gone_sum;       /* of its ping; 0 = it tells none */
    unsigned answers;
    bool is_repair; /* its claims answer a difference */
    bool is_tunnelled;
    bool is_accusing; /* its ping comes with a suspicion of this node */
    bool is_doubtful; /* the sender may belong to another cluster, so the rest is dropped */
};

bool pings_is_accusing(const struct packet *packet);
/* Counts one more answer to this datagram. False if it has had enough. */
bool pings_may_answer(struct arrival *a);
void pings_on_recipient(struct arrival *a, struct hearsay_bytes mark);
void pings_on_ping(struct arrival *a, const struct message_ping *ping);
void pings_on_indirect_ping(struct arrival *a, const struct message_indirect_ping *request);
void pings_on_ack(struct arrival *a, const struct message_ack *ack);
void pings_on_nack(struct arrival *a, uint32_t sequence);

#endif
