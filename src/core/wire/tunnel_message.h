/* SPDX-License-Identifier: MIT
 *
 * The messages of a tunnel, which carries datagrams over TCP. Each is the type byte and a sequence of strings, each with a length of two
 * bytes before it. The first message of the side that dials has its own name and the other's. All later ones have datagrams.
 */
#ifndef HEARSAY_WIRE_TUNNEL_MESSAGE_H
#define HEARSAY_WIRE_TUNNEL_MESSAGE_H

#include "core/base/memory.h"
#include "core/wire/message.h"

#define TUNNEL_HELLO_BYTES (5 + 2 * HEARSAY_NAME_MAX)

/* The largest message in a tunnel. Each datagram in it may need an answer, so a much higher limit would let one message set off a flood. */
#define TUNNEL_MESSAGE_MAX (96u << 10)

struct tunnel_hello {
    struct hearsay_bytes from, to;
};

struct hearsay_bytes tunnel_message_write_hello(const struct tunnel_hello *hello, uint8_t room[TUNNEL_HELLO_BYTES]);
bool tunnel_message_read_hello(struct hearsay_bytes message, struct tunnel_hello *hello);

/*
 * Appends a datagram, and begins the message if the buffer is empty. Returns false if memory is out, or the datagram exceeds 65,535 bytes.
 */
bool tunnel_message_add(struct buffer *message, struct hearsay_bytes packet);

struct reader tunnel_message_open(struct hearsay_bytes message);
/* False at the end. r->is_bad then says whether the message was malformed. */
bool tunnel_message_next(struct reader *r, struct hearsay_bytes *packet);

#endif
