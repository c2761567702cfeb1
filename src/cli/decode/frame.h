/* SPDX-License-Identifier: MIT
 *
 * Datagrams out of what was captured: Ethernet, Linux cooked and raw packets, IPv4 and IPv6. Segments of TCP go to flows.h; fragments
 * and everything else are counted.
 */
#ifndef HEARSAY_CLI_FRAME_H
#define HEARSAY_CLI_FRAME_H

#include <hearsay/types.h>

struct frame_datagram {
    uint64_t at_us;                  /* Unix time; 0 = unknown */
    struct hearsay_address from, to; /* size 0 = unknown */
    struct hearsay_bytes payload;
    bool is_dskit; /* it came by TCP */
};

struct frame_segment {
    struct frame_datagram data;
    uint32_t sequence;
    bool is_first, is_last; /* SYN; FIN or RST */
};

struct frame_skipped {
    unsigned tcp, fragments, others, cut;
};

/* To whom datagrams are shown. */
struct frame_sink {
    void (*show)(void *context, const struct frame_datagram *datagram);
    void *context;
    struct frame_skipped skipped;
    bool (*is_whole)(void *context, struct hearsay_bytes datagram);           /* surely not just the beginning of one; NULL = all are */
    void (*take_segment)(void *context, const struct frame_segment *segment); /* NULL = they are skipped */
};

/* Is the link type (tcpdump.org/linktypes.html) one that frame_take understands? */
bool frame_knows(uint32_t link);
void frame_take(struct frame_sink *sink, uint32_t link, uint64_t at_us, struct hearsay_bytes frame);
/* A dump does not tell what it begins with: a frame, an IP packet, or the datagram itself. */
void frame_guess(struct frame_sink *sink, struct hearsay_bytes bytes);

#endif
