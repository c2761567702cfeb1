/* SPDX-License-Identifier: MIT
 *
 * What hearsay adds to the rounds of store_gossip.c. Each question names the answer of the paper. To follow the paper, assume that answer,
 * and skip the notifications, whose names contain "_on_".
 */
#ifndef HEARSAY_REPLICATION_ROUND_ADDITIONS_H
#define HEARSAY_REPLICATION_ROUND_ADDITIONS_H

#include "core/replication/gossip/store_gossip.h"
#include "core/replication/talk.h"

/* Does this round take place? Demers: yes. */
bool round_additions_may_begin(const struct store_gossip *gossip, const struct turn *turn);
/* Must this peer hear from us, even if no entry is hot? Demers: no. */
bool round_additions_have_news(const struct store_gossip *gossip, uint32_t peer);
/* May add sections to the first message of a round. */
void round_additions_on_open(const struct store_gossip *gossip, struct talk *t);
/* May the list of ids grow until it covers the last round? Demers: yes. */
bool round_additions_may_list_all(const struct turn *turn);

#endif
