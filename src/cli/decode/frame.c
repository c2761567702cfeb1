/* SPDX-License-Identifier: MIT
 *
 * See frame.h.
 */
#include "cli/decode/frame.h"

#include "core/base/bytes.h"

enum {
    LINK_NULL = 0,
    LINK_ETHERNET = 1,
    LINK_RAW = 101,
    LINK_LOOP = 108,
    LINK_COOKED = 113,
    LINK_IPV4 = 228,
    LINK_IPV6 = 229,
    LINK_COOKED2 = 276
};

bool frame_knows(uint32_t link)
{
    return link == LINK_NULL || link == LINK_ETHERNET || link == LINK_RAW || link == LINK_LOOP || link == LINK_COOKED ||
           link == LINK_IPV4 || link == LINK_IPV6 || link == LINK_COOKED2;
}

enum { TCP_HEADER = 20, TCP_FIN = 1, TCP_SYN = 2, TCP_RST = 4 };

/* The headers of UDP and TCP both begin with the ports. */
static void take_ends(struct frame_datagram *d, const uint8_t *addresses, uint8_t size, const uint8_t *ports)
{
    d->from = (struct hearsay_address){.port = bytes_get_u16(ports), .size = size};
    d->to = (struct hearsay_address){.port = bytes_get_u16(ports + 2), .size = size};
    memcpy(d->from.bytes, addresses, size);
    memcpy(d->to.bytes, addresses + size, size);
}

static void take_udp(struct frame_sink *sink, struct hearsay_bytes in, const uint8_t *addresses, uint8_t size, struct frame_datagram *d)
{
    if (in.size < 8 || bytes_get_u16(in.data + 4) < 8 || bytes_get_u16(in.data + 4) > in.size) {
        sink->skipped.cut++;
        return;
    }
    take_ends(d, addresses, size, in.data);
    d->payload = bytes_of(in.data + 8, bytes_get_u16(in.data + 4) - 8u);
    sink->show(sink->context, d);
}

static void take_tcp(struct frame_sink *sink, struct hearsay_bytes in, const uint8_t *addresses, uint8_t size, struct frame_datagram *d)
{
    size_t header = in.size < TCP_HEADER ? 0 : (in.data[12] >> 4) * 4u;
    if (sink->take_segment == NULL || header < TCP_HEADER || header > in.size) {
        sink->skipped.tcp++;
        return;
    }
    take_ends(d, addresses, size, in.data);
    d->payload = bytes_of(in.data + header, in.size - header);
    uint8_t flags = in.data[13];
    sink->take_segment(sink->context,
                       &(struct frame_segment){*d, bytes_get_u32(in.data + 4), (flags & TCP_SYN) != 0, (flags & (TCP_FIN | TCP_RST)) != 0});
}

/* Ethernet pads short packets, and TCP has no length of its own. A length of 0 comes from segmentation offload. */
static size_t unpadded_size(struct hearsay_bytes in, uint8_t version, size_t header)
{
    size_t said = version == 4 ? bytes_get_u16(in.data + 2) : header + bytes_get_u16(in.data + 4);
    return said > header && said < in.size ? said : in.size;
}

static void take_ip(struct frame_sink *sink, struct hearsay_bytes in, struct frame_datagram *d)
{
    uint8_t version = in.size > 0 ? in.data[0] >> 4 : 0;
    size_t header = version == 4 ? (in.data[0] & 15) * 4u : 40;
    bool is_ip = version == 4 || version == 6;
    if (!is_ip || in.size < header || header < 20) {
        sink->skipped.others++;
        return;
    }

    uint8_t protocol = in.data[version == 4 ? 9 : 6];
    const uint8_t *addresses = in.data + (version == 4 ? 12 : 8);
    uint8_t size = version == 4 ? 4 : 16;

    if (version == 4 && (bytes_get_u16(in.data + 6) & 0x3fff) != 0) {
        sink->skipped.fragments++;
    } else if (protocol == 6) {
        take_tcp(sink, bytes_of(in.data + header, unpadded_size(in, version, header) - header), addresses, size, d);
    } else if (protocol != 17) {
        sink->skipped.others++;
    } else {
        take_udp(sink, bytes_of(in.data + header, in.size - header), addresses, size, d);
    }
}

/* Bytes before the IP packet; SIZE_MAX when the frame carries none. */
static size_t link_bytes(uint32_t link, struct hearsay_bytes in)
{
    size_t at = link == LINK_ETHERNET ? 12 : link == LINK_COOKED ? 14 : 0;
    switch (link) {
    case LINK_NULL:
    case LINK_LOOP:
        return 4;
    case LINK_RAW:
    case LINK_IPV4:
    case LINK_IPV6:
        return 0;
    case LINK_COOKED2:
        return 20;
    default:
        while (in.size >= at + 2 && (bytes_get_u16(in.data + at) == 0x8100 || bytes_get_u16(in.data + at) == 0x88a8)) {
            at += 4; /* VLAN tags */
        }
        return in.size >= at + 2 && (bytes_get_u16(in.data + at) == 0x0800 || bytes_get_u16(in.data + at) == 0x86dd) ? at + 2 : SIZE_MAX;
    }
}

void frame_take(struct frame_sink *sink, uint32_t link, uint64_t at_us, struct hearsay_bytes frame)
{
    struct frame_datagram d = {.at_us = at_us};
    size_t before = link_bytes(link, frame);
    if (before > frame.size) {
        sink->skipped.others++;
    } else {
        take_ip(sink, bytes_of(frame.data + before, frame.size - before), &d);
    }
}

/* Does an IP packet without options begin here, that ends within what is there? Ethernet pads short ones. No datagram of gossip begins so.
 */
static bool is_ip(struct hearsay_bytes in, size_t before)
{
    if (before > in.size || in.size - before < 20) {
        return false;
    }
    const uint8_t *p = in.data + before;
    size_t left = in.size - before, said = p[0] == 0x45 ? bytes_get_u16(p + 2) : p[0] >> 4 == 6 ? 40u + bytes_get_u16(p + 4) : 0;
    return said >= 20 && said <= left && left - said < 64;
}

void frame_guess(struct frame_sink *sink, struct hearsay_bytes bytes)
{
    static const uint32_t links[] = {LINK_RAW, LINK_ETHERNET, LINK_COOKED, LINK_COOKED2};
    bool may_be_cooked2 = bytes.size > 2 && (bytes_get_u16(bytes.data) == 0x0800 || bytes_get_u16(bytes.data) == 0x86dd);
    for (size_t i = 0; i < 3u + may_be_cooked2; i++) {
        if (is_ip(bytes, link_bytes(links[i], bytes))) {
            frame_take(sink, links[i], 0, bytes);
            return;
        }
    }
    sink->show(sink->context, &(struct frame_datagram){.payload = bytes});
}
