/* SPDX-License-Identifier: MIT
 *
 * An offer names user events that its sender has, and the reply names those that the receiver lacks. Both are disguised as memberlist's
 * message "suspect", with one field that other programs skip, so they may go to any member:
 *
 *     3 | {"Events": kind 1 | size of name 1 | sender's name | id…}        id: Lamport time 8 | hash of name and payload 4
 */
#ifndef HEARSAY_WIRE_EVENT_OFFER_H
#define HEARSAY_WIRE_EVENT_OFFER_H

#include "core/wire/serf_message.h"

#define EVENT_ID_BYTES 12
#define EVENT_OFFER_IDS_MAX ((size_t)100 * EVENT_ID_BYTES)
#define EVENT_OFFER_HEAD_BYTES 14 /* without the name */

enum event_offer_kind {
    EVENT_OFFER_PLAIN,
    EVENT_OFFER_ASKING, /* reply even if you lack nothing */
    EVENT_OFFER_REPLY
};

struct event_offer {
    enum event_offer_kind kind;
    struct hearsay_bytes sender, ids;
};

static inline uint32_t event_offer_hash(const struct serf_user_event *event)
{
    return (uint32_t)bytes_hash(event->payload, bytes_hash(event->name, 0));
}

void event_offer_encode(struct writer *w, const struct event_offer *offer);
/* False for any other message. The offer borrows the bytes. */
bool event_offer_decode(struct hearsay_bytes message, struct event_offer *offer);

#endif
