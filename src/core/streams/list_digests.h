/* SPDX-License-Identifier: MIT
 *
 * Before two hearsay nodes exchange their lists, the one that begins asks the other for a digest of what it would tell. If it is the same
 * as its own, there is nothing to exchange. Go members do not answer with a digest, and get the whole list.
 */
#ifndef HEARSAY_STREAMS_LIST_DIGESTS_H
#define HEARSAY_STREAMS_LIST_DIGESTS_H

#include "core/streams/streams.h"

/* Asks this member; the exchange waits for the answer, but not for long. False: it is no hearsay node, so exchange at once. only_asks: we
 * need its list, and it does not need ours. */
bool list_digests_begin(struct streams *s, struct turn *turn, uint32_t slot, bool only_asks);
/* Somebody asks us. */
void list_digests_answer(const struct streams *s, const struct turn *turn, const struct message_ping *ping, struct message_ack *ack);
/* It may be the answer. */
void list_digests_on_ack(struct streams *s, struct turn *turn, const struct message_ack *ack);

#endif
