/* SPDX-License-Identifier: MIT
 *
 * Requests about items: those that begin with `item-`, and the part of `spread` that asks all members how far they are.
 * doc/items-wire.md has the fields.
 */
#ifndef HEARSAY_AGENT_RPC_ITEM_REQUESTS_H
#define HEARSAY_AGENT_RPC_ITEM_REQUESTS_H

#include "agent/rpc/session.h"

void item_requests_open(struct agent *agent);
bool item_requests_send(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool item_requests_list(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool item_requests_withdraw(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool item_requests_retry(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* name is an item's name or id, or empty for the newest. False, without an answer, if it means no item or a newer event. */
bool item_requests_spread(struct session *session, uint64_t seq, struct hearsay_bytes name);

#endif
