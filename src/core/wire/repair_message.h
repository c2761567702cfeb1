/* SPDX-License-Identifier: MIT
 *
 * The messages of anti-entropy. Each is a suspicion with one field that other programs skip. The mark before it names the sender.
 *     3 | {"Repair": kind 1 | body}
 */
#ifndef HEARSAY_WIRE_REPAIR_MESSAGE_H
#define HEARSAY_WIRE_REPAIR_MESSAGE_H

#include "core/base/cursor.h"

#define REPAIR_MESSAGE_HEAD 13
#define REPAIR_MESSAGE_BODY_MAX 1152

enum repair_kind {
    REPAIR_SKETCH, /* the cells of a sketch, row by row, 8 bytes each */
    REPAIR_WANT,   /* facts that the sender lacks, 8 bytes each */
    REPAIR_FACTS   /* empty: the claims behind it answer a difference */
};

struct repair_message {
    uint8_t kind; /* a later version may know more kinds */
    struct hearsay_bytes body;
};

void repair_message_encode(struct writer *w, enum repair_kind kind, struct hearsay_bytes body);
/* False for any other message. The result borrows the bytes. */
bool repair_message_decode(struct hearsay_bytes message, struct repair_message *out);

#endif
