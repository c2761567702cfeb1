/* SPDX-License-Identifier: MIT
 *
 * Who may talk to us over a stream when many want to. The last places are kept for members. Among strangers, those who connect and ask for
 * nothing make room for others, and so do those who hold more places than others.
 */
#ifndef HEARSAY_STREAMS_STREAM_SLOTS_H
#define HEARSAY_STREAMS_STREAM_SLOTS_H

#include "core/streams/streams.h"

#define STREAM_SLOTS_BYTES_MAX (64u << 20) /* received on all streams together, and not yet handled */

/* Is there a place for somebody from this address? May end the conversation with somebody else. */
bool stream_slots_have_room(struct streams *s, struct turn *turn, const struct hearsay_address *from);
/* Has it received bytes that are not yet handled? False for NULL. */
bool stream_slots_holds_bytes(const struct conversation *c);
/* The conversation that holds most, if all together hold too much; else NULL. */
struct conversation *stream_slots_over_budget(const struct streams *s);

#endif
