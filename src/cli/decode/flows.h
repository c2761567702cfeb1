/* SPDX-License-Identifier: MIT
 *
 * Puts dskit's packets together from the TCP segments of a capture. Loki, Mimir and Tempo send each packet on a connection of its own
 * (kv/memberlist/tcp_transport.go): the byte 1, the sender's address with its length, memberlist's packet, and that packet's MD5.
 * Segments may repeat or come out of order; the MD5 tells when a packet is whole.
 */
#ifndef HEARSAY_CLI_FLOWS_H
#define HEARSAY_CLI_FLOWS_H

#include "cli/decode/frame.h"
#include "common/text.h"

#define FLOWS_MAX 256                 /* open at once; a further one ends the oldest */
#define FLOWS_BYTES_MAX (256U << 10U) /* of one */

struct flow {
    struct frame_datagram packet; /* its ends, and the time of its first segment */
    uint32_t sequence;            /* of its first byte */
    struct text bytes;
    bool is_closed;
};

/* Begins with zeros, but for the sink, which gets the packets. It counts incomplete ones as cut, and other segments as TCP. */
struct flows {
    struct frame_sink *sink;
    struct flow at[FLOWS_MAX]; /* the oldest first */
    size_t count;
};

void flows_take(struct flows *flows, const struct frame_segment *segment);
/* Ends the connections that are still open, and frees their memory. */
void flows_finish(struct flows *flows);

#endif
