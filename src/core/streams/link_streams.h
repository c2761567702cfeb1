/* SPDX-License-Identifier: MIT
 *
 * Implements links (spread/links.h), the streams that stay open and carry many messages as frames. A frame waits first in the outbox and
 * then at the host. If the host never reports what waits there, a frame counts as sent when the host takes it.
 */
#ifndef HEARSAY_STREAMS_LINK_STREAMS_H
#define HEARSAY_STREAMS_LINK_STREAMS_H

#include "core/streams/streams.h"

/* Gives the turn its links. */
void link_streams_init(struct streams *s, struct turn *turn);

/* An inbound stream began with a frame. */
void link_streams_accept(struct streams *s, struct turn *turn, struct conversation *c);
void link_streams_on_bytes(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes bytes);

/* The host took an output of this size. */
void link_streams_on_taken(struct streams *s, struct turn *turn, uint32_t stream, size_t size);
/* This many bytes wait at the host. */
void link_streams_on_unsent(struct streams *s, struct turn *turn, uint32_t stream, uint64_t size);
void link_streams_on_timer(struct streams *s, struct turn *turn);

#endif
