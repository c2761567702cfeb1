/* SPDX-License-Identifier: MIT
 *
 * Messages about items that travel in pieces. All kinds have one layout, and internals/items-wire.md says what they mean:
 *
 *     74 | kind 1 | number 2 | size of the name 1 | name of the sender | body
 */
#ifndef HEARSAY_WIRE_ITEM_MESSAGE_H
#define HEARSAY_WIRE_ITEM_MESSAGE_H

#include "core/base/cursor.h"

#define ITEM_MESSAGE_TYPE 74
#define ITEM_MESSAGE_HEAD_BYTES 5
#define ITEM_MESSAGE_ID_BYTES 32
#define ITEM_MESSAGE_ENTRY_BYTES 33
#define ITEM_MESSAGE_BITMAP_MAX 1024

enum item_message_kind {
    ITEM_MESSAGE_ANNOUNCE = 1, /* name; body: entries, each an id and a byte of flags */
    ITEM_MESSAGE_ANSWER = 2,   /* as ANNOUNCE, but in reply to one */
    ITEM_MESSAGE_OPEN = 3,     /* name; body: an id */
    ITEM_MESSAGE_OFFER = 4,    /* body: a bitmap of pieces */
    ITEM_MESSAGE_BUSY = 5,
    ITEM_MESSAGE_HAVE = 6, /* body: piece numbers */
    ITEM_MESSAGE_WANT = 7, /* number: flags; body: piece numbers */
    ITEM_MESSAGE_PIECE = 8 /* number: the piece; body: its bytes */
};
/* Flags of an entry. OFFERS_EXTENDED offers an item whose manifest has version 2. With CLOCK, the entry holds a wall clock instead of an
 * id. */
enum { ITEM_MESSAGE_OFFERS = 1, ITEM_MESSAGE_LACKS = 2, ITEM_MESSAGE_OFFERS_EXTENDED = 4, ITEM_MESSAGE_CLOCK = 8 };
enum { ITEM_MESSAGE_OFFERS_NOTICE = 16 };
/* Flags of WANT. ACKS acknowledges the offer or one piece. WITHHOLDS: the sender passes nothing on before it has judged the item. */
enum { ITEM_MESSAGE_ACKS = 1, ITEM_MESSAGE_WITHHOLDS = 2 };

struct item_message {
    uint8_t kind;
    uint16_t number;
    struct hearsay_bytes name, body;
};

/* Borrows from `in`. False if the body does not fit the kind. Unknown kinds pass. */
bool item_message_decode(struct hearsay_bytes in, struct item_message *m);
void item_message_encode(struct writer *w, const struct item_message *m);

#endif
