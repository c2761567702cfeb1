/* SPDX-License-Identifier: MIT
 *
 * Receives memberlist's user messages from datagrams and streams. They hold Serf's messages, or, with the plain personality, the
 * application's own bytes. The node delivers each new one and gossips it on.
 */
#ifndef HEARSAY_SERF_USER_MESSAGES_H
#define HEARSAY_SERF_USER_MESSAGES_H

#include "core/serf/user_state.h"

/* payload: the bytes after the type. source.from is NULL for a message of this node. */
void user_messages_receive(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes payload,
                           struct event_source source);
/*
 * The same for a message that fills its datagram or stream alone. With the plain personality it is meant for this node only, like those of
 * memberlist's SendBestEffort and SendReliable: the node delivers each one and gossips none on. Our own rumours never travel alone.
 */
void user_messages_receive_alone(struct serf *s, struct membership *b, struct turn *turn, struct hearsay_bytes payload,
                                 const struct hearsay_address *from);

#endif
