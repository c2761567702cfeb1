/* SPDX-License-Identifier: MIT
 *
 * Hex dumps: whatever program printed the bytes, and in whatever layout, the same datagrams come out.
 */
#include "property.h"

#include "cli/decode/dump.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PACKETS 3
#define BYTES 90

struct layout {
    const char *name;
    const char *headline; /* before each dump, or NULL */
    const char *offset;   /* format */
    unsigned group, width;
    bool has_gap, has_text, has_end, is_swapped;
};

static const struct layout layouts[] = {
    {"wireshark", NULL, "%04x   ", 1, 16, false, false, false, false},
    {"wireshark with text", NULL, "%04x   ", 1, 16, false, true, false, false},
    {"tshark -x", "\n", "%04x  ", 1, 16, false, true, false, false},
    {"tcpdump -x", "12:00:00.000001 IP 10.0.0.1.7946 > 10.0.0.2.7946: UDP, length 18\n", "\t0x%04x:  ", 2, 16, false, false, false, false},
    {"tcpdump -X", "12:00:00.000001 IP 10.0.0.1.7946 > 10.0.0.2.7946: UDP, length 18\n", "\t0x%04x:  ", 2, 16, false, true, false, false},
    {"xxd", NULL, "%08x: ", 2, 16, false, true, false, false},
    {"xxd -g1 -c8", NULL, "%08x: ", 1, 8, false, true, false, false},
    {"xxd -c 32", NULL, "%08x: ", 2, 32, false, true, false, false},
    {"hexdump -C", NULL, "%08x  ", 1, 16, true, true, true, false},
    {"hexdump", NULL, "%07x ", 2, 16, false, false, true, true},
    {"od -t x1", NULL, "%07o ", 1, 16, false, false, true, false},
    {"od -x", NULL, "%07o ", 2, 16, false, false, true, true},
    {"od -A x -t x1z", NULL, "%06x ", 1, 16, false, true, true, false}};

static uint8_t packets[PACKETS][BYTES];
static size_t sizes[PACKETS], count, seen;
static char text[40000], error[300];
static const struct layout *used;

static void put(const char *format, unsigned value)
{
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(text + strlen(text), sizeof text - strlen(text), format, value);
#pragma GCC diagnostic pop
}

static void print_line(const struct layout *l, const uint8_t *bytes, size_t at, size_t size)
{
    unsigned column = 0;
    put(l->offset, (unsigned)at);
    for (unsigned i = 0; i < l->width; i++) {
        bool is_there = at + i < size, swaps = l->is_swapped && (i ^ 1u) < l->width;
        uint8_t byte = swaps ? (at + (i ^ 1u) < size ? bytes[at + (i ^ 1u)] : 0) : is_there ? bytes[at + i] : 0;
        bool is_printed = is_there || (swaps && at + (i & ~1u) < size);
        if (is_printed || l->has_text) {
            put(is_printed ? "%02x" : "  ", byte);
        }
        if ((i + 1) % l->group == 0 && i + 1 < l->width && (l->has_text || at + i + 1 < size)) {
            put(" ", 0);
        }
        if (l->has_gap && i == 7) {
            put(" ", 0);
        }
        column++;
    }
    put(l->has_text ? "  " : "", column);
    for (unsigned i = 0; l->has_text && i < l->width && at + i < size; i++) {
        put("%c", isprint(bytes[at + i]) ? bytes[at + i] : '.');
    }
    put("\n", 0);
}

static void on_datagram(void *, const struct frame_datagram *d)
{
    HOLDS(seen < count, "%s: too many datagrams:\n%s", used->name, text);
    HOLDS(d->payload.size == sizes[seen] && memcmp(d->payload.data, packets[seen], sizes[seen]) == 0,
          "%s: datagram %zu has %zu bytes instead of %zu:\n%s", used->name, seen, d->payload.size, sizes[seen], text);
    seen++;
}

static bool read_text(size_t size)
{
    struct source source;
    struct frame_sink sink = {.show = on_datagram};
    char path[64];
    int file = memfd_create("dump", MFD_CLOEXEC);
    HOLDS(file >= 0 && write(file, text, size) == (ssize_t)size, "no file");
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    HOLDS(source_open(&source, path, error, sizeof error), "%s", error);
    error[0] = '\0';
    seen = 0;
    bool is_read = dump_read(&source, &sink, error, sizeof error);
    source_close(&source);
    close(file);
    return is_read;
}

static void make_packets(struct rng *rng)
{
    static const char looks[] = "abcdef0123456789 |>..";
    count = 1 + rng_below(rng, PACKETS);
    for (size_t i = 0; i < count; i++) {
        sizes[i] = used->width + 1 + rng_below(rng, BYTES - used->width);
        for (size_t j = 0; j < sizes[i]; j++) { /* often bytes whose text looks like hex */
            packets[i][j] = rng_below(rng, 3) == 0 ? (uint8_t)rng_next(rng) : (uint8_t)looks[rng_below(rng, sizeof looks - 1)];
        }
        packets[i][0] = 2; /* neither an IP packet nor a frame */
        packets[i][12] = packets[i][14] = 0;
    }
}

static void every_layout_is_read(struct rng *rng)
{
    used = &PICK(rng, layouts);
    make_packets(rng);
    text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        put(used->headline == NULL ? "" : used->headline, 0);
        for (size_t at = 0; at < sizes[i]; at += used->width) {
            print_line(used, packets[i], at, sizes[i]);
        }
        if (used->has_end) {
            put(used->offset, (unsigned)sizes[i]);
            put("\n", 0);
        }
    }
    HOLDS(read_text(strlen(text)) && seen == count, "%s: %s, %zu of %zu datagrams from\n%s", used->name, error, seen, count, text);
}

static void plain_hex_has_a_datagram_a_line(struct rng *rng)
{
    static const char *const between[] = {"", " ", ":"}, *const ends[] = {"\n", "\r\n", "\r"};
    static const struct layout plain = {.name = "plain", .width = 16};
    const char *end = PICK(rng, ends);
    used = &plain;
    make_packets(rng);
    text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        const char *separator = PICK(rng, between);
        if (rng_below(rng, 3) == 0) {
            put("# comment", 0);
            put(end, 0);
            put(end, 0);
        }
        for (size_t j = 0; j < sizes[i]; j++) {
            put(rng_below(rng, 2) == 0 ? "%02x" : "%02X", packets[i][j]);
            put(j + 1 < sizes[i] ? separator : "", 0);
        }
        put(end, 0);
    }
    HOLDS(read_text(strlen(text)) && seen == count, "%s, %zu of %zu datagrams from\n%s", error, seen, count, text);
}

static void a_missing_line_is_named(struct rng *rng)
{
    used = &layouts[rng_below(rng, 4)];
    make_packets(rng);
    count = 1;
    sizes[0] = 64;
    text[0] = '\0';
    for (size_t at = 0; at < 64; at += 16) {
        if (at != 32) {
            print_line(used, packets[0], at, 64);
        }
    }
    HOLDS(!read_text(strlen(text)) && strncmp(error, "line 3 has an offset that does not follow", 41) == 0, "%s: '%s' of\n%s", used->name,
          error, text);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"every layout is read", every_layout_is_read},
                                                 {"plain hex has a datagram a line", plain_hex_has_a_datagram_a_line},
                                                 {"a missing line is named", a_missing_line_is_named}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
