/* SPDX-License-Identifier: MIT
 *
 * Runs the periodic state sync with one member (push/pull). A hearsay node first asks the other for a digest of its state, and skips the
 * exchange if that equals its own. Members that run memberlist or Serf send no digest, and get the whole list.
 */
#ifndef HEARSAY_STREAMS_LIST_SYNC_H
#define HEARSAY_STREAMS_LIST_SYNC_H

#include "core/streams/streams.h"

void list_sync_on_round(struct streams *s, struct turn *turn);
/* Brings the next sync forward when many members join, or when a name is about to pass to another node. */
void list_sync_on_change(struct streams *s, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause);
/* Adds our digest to the ack for a ping that asks for it. */
void list_sync_answer(const struct streams *s, const struct turn *turn, const struct message_ping *ping, struct message_ack *ack);
/* The ack may carry the digest that we asked for. */
void list_sync_on_ack(struct streams *s, struct turn *turn, const struct message_ack *ack);
/* Exchanges lists with this member now, unless such an exchange has just happened. */
void list_sync_with(struct streams *s, struct turn *turn, uint32_t slot);
/* Tells a few members at once that the id of the cluster has changed. */
void list_sync_spread(struct streams *s, struct turn *turn);

#endif
