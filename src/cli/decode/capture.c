/* SPDX-License-Identifier: MIT
 *
 * See capture.h. The formats: draft-ietf-opsawg-pcap and draft-ietf-opsawg-pcapng.
 */
#include "cli/decode/capture.h"

#include "agent/base/text.h"
#include "core/base/bytes.h"

#include <stdio.h>

#define MAGIC_US 0xa1b2c3d4u
#define MAGIC_NS 0xa1b23c4du
#define PCAP_HEADER 24u
#define PCAP_RECORD 16u
#define PACKET_MOST (1u << 20)

enum { BLOCK_INTERFACE = 1, BLOCK_PACKET = 2, BLOCK_SIMPLE = 3, BLOCK_ENHANCED = 6, BLOCK_SECTION = 0x0a0d0d0a };
#define BYTE_ORDER_MAGIC 0x1a2b3c4du
#define INTERFACES_MOST 256
#define OPTION_RESOLUTION 9

/* Numbers of the file, in its own byte order. */
static uint32_t get(const uint8_t *p, bool is_big)
{
    uint32_t v = bytes_get_u32(p);
    return is_big ? v : __builtin_bswap32(v);
}

static uint16_t get_short(const uint8_t *p, bool is_big)
{
    return is_big ? bytes_get_u16(p) : (uint16_t)(p[1] << 8 | p[0]);
}

bool capture_is(struct source *source)
{
    struct hearsay_bytes begin = source_look(source, 4);
    uint32_t big = begin.size < 4 ? 0 : bytes_get_u32(begin.data), little = __builtin_bswap32(big);
    return big == MAGIC_US || big == MAGIC_NS || little == MAGIC_US || little == MAGIC_NS || big == BLOCK_SECTION;
}

static bool refuse_link(uint32_t link, char *error, size_t size)
{
    return TEXT_FAIL(error, size, "captures of link type %u are not supported; capture on an Ethernet interface, on lo or on any", link);
}

static bool is_cut(const struct source *source, char *error, size_t size)
{
    return TEXT_FAIL(error, size, "the capture is cut short or damaged at offset %llu", (unsigned long long)source->offset);
}

/* ---- pcap ------------------------------------------------------------------------------------------------------------------------- */

static bool read_pcap(struct source *source, struct frame_sink *sink, char *error, size_t size)
{
    struct hearsay_bytes header = source_look(source, PCAP_HEADER);
    if (header.size < PCAP_HEADER) {
        return TEXT_FAIL(error, size, "the capture ends within its header, at offset %zu", header.size);
    }
    uint32_t magic = bytes_get_u32(header.data);
    bool is_big = magic == MAGIC_US || magic == MAGIC_NS, is_ns = magic == MAGIC_NS || __builtin_bswap32(magic) == MAGIC_NS;
    uint32_t link = get(header.data + 20, is_big) & 0xffff;
    if (!frame_knows(link)) {
        return refuse_link(link, error, size);
    }
    (void)source_skip(source, PCAP_HEADER);
    for (struct hearsay_bytes record; (record = source_look(source, PCAP_RECORD)).size > 0;) {
        uint32_t length = record.size < PCAP_RECORD ? UINT32_MAX : get(record.data + 8, is_big);
        if (length > PACKET_MOST || (record = source_look(source, PCAP_RECORD + length)).size < PCAP_RECORD + length) {
            return is_cut(source, error, size);
        }
        uint32_t fraction = get(record.data + 4, is_big);
        uint64_t at_us = (uint64_t)get(record.data, is_big) * 1000000 + (is_ns ? fraction / 1000 : fraction);
        frame_take(sink, link, at_us, bytes_of(record.data + PCAP_RECORD, length));
        (void)source_skip(source, PCAP_RECORD + length);
    }
    return true;
}

/* ---- pcapng ----------------------------------------------------------------------------------------------------------------------- */

struct section {
    bool is_big;
    uint32_t count, known; /* interfaces, and those whose frames are understood */
    struct {
        uint32_t link;
        uint8_t resolution; /* of times: 10 to the minus this, or with the top bit 2 */
    } interfaces[INTERFACES_MOST];
};

static void take_interface(struct section *s, struct hearsay_bytes body)
{
    if (s->count == INTERFACES_MOST || body.size < 8) {
        return;
    }
    s->interfaces[s->count].link = get_short(body.data, s->is_big);
    s->interfaces[s->count].resolution = 6;
    for (size_t at = 8; at + 4 <= body.size;) {
        uint16_t option = get_short(body.data + at, s->is_big), length = get_short(body.data + at + 2, s->is_big);
        if (option == OPTION_RESOLUTION && length == 1 && at + 4 < body.size) {
            s->interfaces[s->count].resolution = body.data[at + 4];
        }
        at += 4 + ((length + 3u) & ~3u);
    }
    s->known += frame_knows(s->interfaces[s->count].link);
    s->count++;
}

static uint64_t to_us(uint64_t ticks, uint8_t resolution)
{
    double us = (double)ticks;
    if (resolution == 6) {
        return ticks;
    }
    for (unsigned i = 0; i < (resolution & 0x7fu); i++) {
        us /= (resolution & 0x80) != 0 ? 2 : 10;
    }
    us *= 1e6;
    return us < 1e18 ? (uint64_t)us : 0;
}

/* The block's type says where number of the interface, time and length stand. */
static void take_packet(struct section *s, uint32_t type, struct hearsay_bytes body, struct frame_sink *sink)
{
    size_t head = type == BLOCK_SIMPLE ? 4 : 20;
    if (body.size < head) {
        sink->skipped.cut++;
        return;
    }
    uint32_t number = type == BLOCK_SIMPLE ? 0 : type == BLOCK_PACKET ? get_short(body.data, s->is_big) : get(body.data, s->is_big);
    uint64_t ticks = type == BLOCK_SIMPLE ? 0 : (uint64_t)get(body.data + 4, s->is_big) << 32 | get(body.data + 8, s->is_big);
    size_t length = get(body.data + (type == BLOCK_SIMPLE ? 0 : 12), s->is_big);
    length = min_u64(length, body.size - head); /* a simple block tells the length on the wire, which may be more than was kept */
    if (number >= s->count || !frame_knows(s->interfaces[number].link)) {
        sink->skipped.others++;
        return;
    }
    frame_take(sink, s->interfaces[number].link, to_us(ticks, s->interfaces[number].resolution), bytes_of(body.data + head, length));
}

static bool take_block(struct section *s, struct source *source, struct frame_sink *sink, char *error, size_t size)
{
    struct hearsay_bytes head = source_look(source, 12);
    if (head.size < 12) {
        return is_cut(source, error, size);
    }
    bool is_section = bytes_get_u32(head.data) == BLOCK_SECTION; /* the same in either byte order */
    if (is_section) {
        *s = (struct section){.is_big = bytes_get_u32(head.data + 8) == BYTE_ORDER_MAGIC};
    }
    uint32_t type = get(head.data, s->is_big), length = get(head.data + 4, s->is_big);
    bool is_packet = type == BLOCK_PACKET || type == BLOCK_SIMPLE || type == BLOCK_ENHANCED;
    if (length < 12 || length % 4 != 0 || (is_section && get(head.data + 8, s->is_big) != BYTE_ORDER_MAGIC) ||
        ((is_packet || type == BLOCK_INTERFACE) && length > PACKET_MOST + 65536)) {
        return is_cut(source, error, size);
    }
    if (is_packet || type == BLOCK_INTERFACE) {
        struct hearsay_bytes block = source_look(source, length);
        if (block.size < length) {
            return is_cut(source, error, size);
        }
        struct hearsay_bytes body = bytes_of(block.data + 8, length - 12u);
        if (is_packet) {
            take_packet(s, type, body, sink);
        } else {
            take_interface(s, body);
        }
    }
    return source_skip(source, length) || is_cut(source, error, size);
}

static bool read_pcapng(struct source *source, struct frame_sink *sink, char *error, size_t size)
{
    struct section section = {.count = 0};
    while (source_look(source, 1).size > 0) {
        if (!take_block(&section, source, sink, error, size)) {
            return false;
        }
    }
    return section.count == 0 || section.known > 0 || refuse_link(section.interfaces[0].link, error, size);
}

bool capture_read(struct source *source, struct frame_sink *sink, char *error, size_t size)
{
    bool is_ng = bytes_get_u32(source_look(source, 4).data) == BLOCK_SECTION;
    return (is_ng ? read_pcapng : read_pcap)(source, sink, error, size);
}
