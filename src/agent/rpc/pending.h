/* SPDX-License-Identifier: MIT
 *
 * Answers that come later, when a disk or another member has done its part. The client may be gone by then.
 */
#ifndef HEARSAY_AGENT_PENDING_H
#define HEARSAY_AGENT_PENDING_H

#include "agent/rpc/session.h"

struct pending;

/* The session begins no further request until pending_reply, so there is one at most. */
struct pending *pending_begin(struct session *session, uint64_t seq);
/* Answers with the header, and frees it. body follows the header; NULL = none. */
void pending_reply(struct pending *pending, const char *error, const struct field *body);
/* The session ends. */
void pending_forget(struct session *session);

#endif
