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
    REPAIR_SKETCH,    /* the cells of a sketch, row by row, 8 bytes each */
    REPAIR_WANT,      /* facts that the sender lacks, 8 bytes each */
    REPAIR_FACTS,     /* empty: the messages behind it answer a difference, and are not passed on at once */
    REPAIR_POSITIONS, /* how far senders have got: see struct repair_position */
    REPAIR_ASK,       /* history 1 | life 8 | only what is younger than this, in ms 4 | ranges of numbers: first 8, end 8, … */
    REPAIR_RESENT /* ends the answer to an ASK: history 1 | life 8 | first asked 8 | first kept 8, or 0 | age of the one before, in ms 4 */
};

struct repair_message {
    uint8_t kind; /* a later version may know more kinds */
    struct hearsay_bytes body;
};

void repair_message_encode(struct writer *w, enum repair_kind kind, struct hearsay_bytes body);
/* False for any other message. The result borrows the bytes. */
bool repair_message_decode(struct hearsay_bytes message, struct repair_message *out);

/* history 1 | life 8 | end 8 | age 4 | size of name 1 | name */
#define REPAIR_POSITION_BYTES (22 + HEARSAY_NAME_MAX)
struct repair_position {
    uint8_t history;    /* 0 events, 1 notices */
    uint64_t life, end; /* end: one more than the highest number */
    uint32_t age_ms;    /* of that message */
    struct hearsay_bytes sender;
};

void repair_message_put_position(struct writer *w, const struct repair_position *position);
/* False at the end, or at a malformed one. */
bool repair_message_next_position(struct reader *r, struct repair_position *position);

#endif
