/* SPDX-License-Identifier: MIT
 *
 * memberlist's user messages, from datagrams and streams. They hold Serf's messages, or with the plain personality the application's
 * own bytes. A new one is delivered and gossiped on.
 */
#ifndef HEARSAY_SERF_USER_MESSAGES_H
#define HEARSAY_SERF_USER_MESSAGES_H

#include "core/serf/user_state.h"

/* payload: the bytes after the type. from is NULL for a message of this node. */
void user_messages_receive(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes payload,
                           struct event_source source);
/* The same for a message that is all of its datagram or stream. With the plain personality it is for this node only, as those of
 * memberlist's SendBestEffort and SendReliable are: each one is delivered, and none is gossiped on. Our own rumours never travel alone. */
void user_messages_receive_alone(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes payload,
                                 const struct hearsay_address *from);

#endif
