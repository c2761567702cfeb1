/* SPDX-License-Identifier: MIT
 *
 * The periodic exchange of lists with one member (push/pull). A hearsay node first asks the other for a digest of what it would tell. If
 * that equals its own, there is nothing to exchange. Go members do not answer with a digest, and get the whole list.
 */
#ifndef HEARSAY_STREAMS_LIST_SYNC_H
#define HEARSAY_STREAMS_LIST_SYNC_H

#include "core/streams/streams.h"

void list_sync_on_round(struct streams *s, struct turn *turn);
/* Lists are exchanged soon when many members join, or a name is about to change hands. */
void list_sync_on_change(struct streams *s, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);
/* Adds our digest to the ack for a ping that asks for it. */
void list_sync_answer(const struct streams *s, const struct turn *turn, const struct message_ping *ping, struct message_ack *ack);
/* The ack may carry the digest that we asked for. */
void list_sync_on_ack(struct streams *s, struct turn *turn, const struct message_ack *ack);
/* Exchanges lists with this member now, unless such an exchange has just happened. */
void list_sync_with(struct streams *s, struct turn *turn, uint32_t slot);
/* The id of the cluster has changed: a few members hear of it at once. */
void list_sync_spread(struct streams *s, struct turn *turn);

#endif
