/* SPDX-License-Identifier: MIT
 *
 * The answer to the request `event`. It comes when the event has left the node's queue and stands in the journal. A session begins no
 * other request meanwhile, so a sender goes only as fast as the cluster.
 */
#ifndef HEARSAY_AGENT_RPC_SENDING_H
#define HEARSAY_AGENT_RPC_SENDING_H

#include "agent/rpc/session.h"

void sending_open(struct agent *agent);
/* The node has just accepted the event of this request. */
void sending_begin(struct session *session, uint64_t seq);
/* Answers the requests that have waited for long enough. */
void sending_settle(void *agent);

#endif
