/* SPDX-License-Identifier: MIT
 *
 * Decides who gets an inbound stream when they are scarce, so that non-members cannot lock members out. The last eighth is reserved for
 * members. Once the rest is taken, a non-member can only replace the oldest stream of a non-member. That stream must be a second old, or
 * its host must hold at least two streams more than the newcomer's host.
 */
#ifndef HEARSAY_STREAMS_STREAM_SLOTS_H
#define HEARSAY_STREAMS_STREAM_SLOTS_H

#include "core/streams/streams.h"

/* The most bytes that all streams together have received and not yet handled; beyond it the largest is closed. With much less, long member
 * lists could not arrive; with much more, peers could fill our memory. */
#define STREAM_SLOTS_BYTES_MAX (64u << 20)

/* Can we accept a stream from this address? The function may end another conversation to make room. */
bool stream_slots_have_room(struct streams *s, struct turn *turn, const struct hearsay_address *from);
/* Has the conversation received bytes that are not yet handled? Returns false for NULL. */
bool stream_slots_holds_bytes(const struct conversation *c);
/* Returns the conversation that holds the most bytes if all together exceed the budget, and otherwise NULL. */
struct conversation *stream_slots_over_budget(const struct streams *s);

#endif
