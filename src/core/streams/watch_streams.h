/* SPDX-License-Identifier: MIT
 *
 * Between crash detection (membership/watch.h) and the rest of the node: connections opened and held open for it, and what others ask of
 * us.
 */
#ifndef HEARSAY_STREAMS_WATCH_STREAMS_H
#define HEARSAY_STREAMS_WATCH_STREAMS_H

#include "core/streams/streams.h"

/* Of conversations with PURPOSE_WATCH. */
void watch_streams_on_connected(struct streams *s, struct turn *turn, struct conversation *c);
void watch_streams_on_answer(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body);

/* Somebody's whole request: does it ask to keep the connection open, and may it? Then it is answered, and nothing more is expected. */
bool watch_streams_hold(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body);
/* An indirect ping that asks for more than a ping. False: it is an ordinary one. */
bool watch_streams_on_request(struct streams *s, struct turn *turn, const struct message_indirect_ping *request,
                              const struct hearsay_address *from);

#endif
