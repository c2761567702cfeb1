/* SPDX-License-Identifier: MIT
 *
 * Snappy's blocks, dskit's rings and its packets on TCP: whatever a writer may choose is read back, and damage never passes for data.
 */
#include "property.h"

#include "cli/decode/flows.h"
#include "cli/doctor/dskit.h"
#include "common/nettle_digest.h"
#include "core/wire/snappy.h"

#include <nettle/md5.h>

#define PLAIN_MAX 3000
#define INSTANCES_MAX 8
#define CONNECTIONS 3

static void put_varint(struct writer *w, uint64_t value)
{
    for (; value >= 0x80; value >>= 7U) {
        writer_u8(w, (uint8_t)(value | 0x80U));
    }
    writer_u8(w, (uint8_t)value);
}

static void put_little_endian(struct writer *w, size_t value, unsigned size)
{
    for (unsigned i = 0; i < size; i++) {
        writer_u8(w, (uint8_t)(value >> (8 * i)));
    }
}

/* ---- Snappy ---- */

static void put_literal(struct rng *rng, struct writer *block, struct hearsay_bytes text)
{
    if (text.size <= 60 && rng_below(rng, 2) == 0) {
        writer_u8(block, (uint8_t)((text.size - 1) << 2U));
    } else {
        unsigned least = text.size <= 256 ? 1 : 2, size = least + (unsigned)rng_below(rng, 5 - least);
        writer_u8(block, (uint8_t)((59 + size) << 2U));
        put_little_endian(block, text.size - 1, size);
    }
    writer_put(block, text.data, text.size);
}

static void put_copy(struct rng *rng, struct writer *block, size_t distance, size_t length)
{
    if (length >= 4 && length <= 11 && distance < 2048) {
        writer_u8(block, (uint8_t)(distance >> 8U << 5U | (length - 4) << 2U | 1U));
        writer_u8(block, (uint8_t)distance);
        return;
    }
    bool is_long = rng_below(rng, 2) == 0;
    writer_u8(block, (uint8_t)((length - 1) << 2U | (is_long ? 3U : 2U)));
    put_little_endian(block, distance, is_long ? 4 : 2);
}

/* Makes a text and its block at once, from random elements. */
static void make_block(struct rng *rng, uint8_t *plain, size_t size, struct writer *block)
{
    put_varint(block, size);
    for (size_t at = 0, length; at < size; at += length) {
        bool is_copy = at > 0 && rng_below(rng, 2) == 0;
        size_t distance = is_copy ? 1 + rng_below(rng, at) : 0;
        length = 1 + rng_below(rng, is_copy ? 64 : 300);
        length = length < size - at ? length : size - at;
        for (size_t i = at; i < at + length; i++) {
            plain[i] = is_copy ? plain[i - distance] : (uint8_t)rng_next(rng);
        }
        if (is_copy) {
            put_copy(rng, block, distance, length);
        } else {
            put_literal(rng, block, bytes_of(plain + at, length));
        }
    }
}

static void a_block_is_read_whole_or_not_at_all(struct rng *rng)
{
    uint8_t plain[PLAIN_MAX], room[6 * PLAIN_MAX];
    size_t size = 1 + rng_below(rng, PLAIN_MAX);
    struct writer block = writer_of(room, sizeof room);
    struct buffer out;
    make_block(rng, plain, size, &block);
    buffer_init(&out, &memory_system);

    HOLDS(snappy_decompress(writer_bytes(&block), size - 1, &out) == SNAPPY_TOO_LARGE && out.capacity == 0, "the limit does not hold");
    size_t cut = rng_below(rng, block.size);
    HOLDS(snappy_decompress(bytes_of(room, cut), size, &out) == SNAPPY_BROKEN && out.size == 0, "%zu of %zu bytes pass", cut, block.size);
    HOLDS(snappy_decompress(writer_bytes(&block), size, &out) == SNAPPY_OK, "a block of %zu bytes is refused", size);
    HOLDS(bytes_equal(buffer_bytes(&out), bytes_of(plain, size)), "%zu bytes come back changed", size);

    static const uint8_t reaches_back[] = {4, 1, 1}, boasts[] = {0xff, 0xff, 0xff, 0x0f, 0, 'x'};
    size_t capacity = out.capacity;
    HOLDS(snappy_decompress(bytes_of(boasts, sizeof boasts), SIZE_MAX, &out) == SNAPPY_BROKEN && out.capacity == capacity,
          "memory is taken on the word of a header");
    HOLDS(snappy_decompress(bytes_of(reaches_back, sizeof reaches_back), SIZE_MAX, &out) == SNAPPY_BROKEN,
          "a copy reaches before its block");
    buffer_deinit(&out);
}

/* ---- rings ---- */

struct instances {
    struct dskit_instance at[INSTANCES_MAX];
    size_t count;
};

static void put_sized(struct writer *w, unsigned number, struct hearsay_bytes bytes)
{
    put_varint(w, number << 3U | 2U);
    put_varint(w, bytes.size);
    writer_put(w, bytes.data, bytes.size);
}

/* Protobuf leaves a zero out. */
static void put_number(struct writer *w, unsigned number, uint64_t value)
{
    if (value != 0) {
        put_varint(w, number << 3U);
        put_varint(w, value);
    }
}

static void put_instance(struct rng *rng, struct writer *ring, const struct dskit_instance *instance)
{
    uint8_t rooms[3][512];
    struct writer tokens = writer_of(rooms[0], 512), fields = writer_of(rooms[1], 512), entry = writer_of(rooms[2], 512);
    for (uint32_t i = 0; i < instance->tokens; i++) {
        put_varint(&tokens, (uint32_t)rng_next(rng));
    }
    put_sized(&fields, 1, bytes_of_string(instance->address));
    put_number(&fields, 2, (uint64_t)instance->heartbeat_s);
    put_number(&fields, 3, instance->state);
    put_sized(&fields, 6, writer_bytes(&tokens));
    put_sized(&fields, 7, bytes_of_string(instance->zone));
    put_number(&fields, 8 + (unsigned)rng_below(rng, 100), 1700000000); /* of a later version */

    put_sized(&entry, 1, bytes_of_string(instance->name));
    put_sized(&entry, 2, writer_bytes(&fields));
    put_sized(ring, 1, writer_bytes(&entry));
}

static void take_instance(void *context, const struct dskit_instance *instance)
{
    struct instances *read = context;
    HOLDS(read->count < INSTANCES_MAX, "too many instances");
    read->at[read->count++] = *instance;
}

static bool read_ring(struct rng *rng, struct hearsay_bytes plain, struct instances *read)
{
    uint8_t room[8192];
    struct writer block = writer_of(room, sizeof room);
    put_varint(&block, plain.size);
    put_literal(rng, &block, plain);
    read->count = 0;
    return dskit_read_ring(writer_bytes(&block), take_instance, read);
}

static void a_ring_is_read_whole_or_not_at_all(struct rng *rng)
{
    static const char *const zones[] = {"", "a", "eu-west-1b"};
    uint8_t room[8000];
    struct writer ring = writer_of(room, sizeof room);
    struct instances meant = {.count = 1 + rng_below(rng, INSTANCES_MAX)}, read;
    for (size_t i = 0; i < meant.count; i++) {
        struct dskit_instance *instance = &meant.at[i];
        snprintf(instance->name, DSKIT_TEXT, "ingester-%zu", i);
        snprintf(instance->address, DSKIT_TEXT, "10.0.0.%zu:9095", i);
        snprintf(instance->zone, DSKIT_TEXT, "%s", PICK(rng, zones));
        instance->heartbeat_s = (int64_t)rng_below(rng, UINT32_MAX);
        instance->state = (enum dskit_state)rng_below(rng, DSKIT_UNKNOWN);
        instance->tokens = (uint32_t)rng_below(rng, 64);
        put_instance(rng, &ring, instance);
    }

    HOLDS(read_ring(rng, writer_bytes(&ring), &read) && read.count == meant.count, "%zu of %zu instances", read.count, meant.count);
    for (size_t i = 0; i < meant.count; i++) {
        const struct dskit_instance *a = &meant.at[i], *b = &read.at[i];
        HOLDS(strcmp(a->name, b->name) == 0 && strcmp(a->address, b->address) == 0 && strcmp(a->zone, b->zone) == 0, "texts of %s",
              a->name);
        HOLDS(a->heartbeat_s == b->heartbeat_s && a->state == b->state && a->tokens == b->tokens, "numbers of %s", a->name);
    }
    HOLDS(!read_ring(rng, bytes_of(room, ring.size - 1), &read) && read.count == 0, "a part of a damaged ring is believed");
}

/* ---- packets ---- */

struct connection {
    uint8_t bytes[PLAIN_MAX + 64];
    size_t head, size, sent;
    uint32_t sequence;
    bool has_gap;
    unsigned shown;
};

static void check_packet(void *context, const struct frame_datagram *packet)
{
    struct connection *c = (struct connection *)context + packet->from.port;
    HOLDS(bytes_equal(packet->payload, bytes_of(c->bytes + c->head, c->size - c->head - MD5_DIGEST_SIZE)), "a packet has changed");
    c->shown++;
}

static void make_connection(struct rng *rng, struct connection *c)
{
    static const char head[] = "\1\15"
                               "10.0.0.1:7946";
    size_t size = 1 + rng_below(rng, PLAIN_MAX);
    struct md5_ctx md5;
    *c = (struct connection){.head = sizeof head - 1, .size = sizeof head - 1 + size + MD5_DIGEST_SIZE};
    c->sequence = UINT32_MAX - (uint32_t)rng_below(rng, 2 * (uint64_t)PLAIN_MAX); /* it often wraps */
    memcpy(c->bytes, head, c->head);
    for (size_t i = 0; i < size; i++) {
        c->bytes[c->head + i] = (uint8_t)(1 + rng_below(rng, 255));
    }
    md5_init(&md5);
    md5_update(&md5, size, c->bytes + c->head);
    WHOLE_DIGEST(md5, &md5, MD5_DIGEST_SIZE, c->bytes + c->head + size);
}

static void send_part(struct flows *flows, const struct connection *c, uint16_t port, size_t from, size_t to)
{
    struct frame_datagram data = {
        .from = {.port = port, .size = 4}, .to = {.port = 7946, .size = 4}, .payload = bytes_of(c->bytes + from, to - from)};
    flows_take(flows, &(struct frame_segment){data, c->sequence + (uint32_t)from, .is_last = to == c->size});
}

/* Sends the next two segments: in order, swapped, one twice, or one not at all. */
static void send_more(struct rng *rng, struct flows *flows, struct connection *c, uint16_t port)
{
    size_t from = c->sent, middle = from + rng_below(rng, c->size - from), to = middle + 1 + rng_below(rng, c->size - middle);
    uint64_t how = rng_below(rng, 20);
    bool is_lost = how == 0 && middle > from && from < c->size - MD5_DIGEST_SIZE;
    for (uint64_t copies = how == 1 ? 2 : 1; copies > 0 && how < 10 && !is_lost; copies--) {
        send_part(flows, c, port, from, middle);
    }
    send_part(flows, c, port, middle, to);
    if (how >= 10) {
        send_part(flows, c, port, from, middle);
    }
    c->has_gap |= is_lost;
    c->sent = to;
}

static void each_whole_packet_is_shown_once(struct rng *rng)
{
    static struct connection connections[CONNECTIONS];
    static struct flows flows;
    struct frame_sink sink = {.show = check_packet, .context = connections};
    flows.sink = &sink;
    for (uint16_t port = 0; port < CONNECTIONS; port++) {
        struct connection *c = &connections[port];
        make_connection(rng, c);
        c->sent = c->head;
        send_part(&flows, c, port, 0, c->head);
    }

    for (unsigned open = CONNECTIONS; open > 0;) {
        uint16_t port = (uint16_t)rng_below(rng, CONNECTIONS);
        struct connection *c = &connections[port];
        if (c->sent < c->size) {
            send_more(rng, &flows, c, port);
            open -= c->sent == c->size;
        }
    }
    flows_finish(&flows);
    flows.sink = NULL;

    unsigned gaps = 0;
    for (const struct connection *c = connections; c < connections + CONNECTIONS; c++) {
        HOLDS(c->shown == !c->has_gap, "a packet %s a gap is shown %u times", c->has_gap ? "with" : "without", c->shown);
        gaps += c->has_gap;
    }
    HOLDS(sink.skipped.cut == gaps, "%u are counted as cut, instead of %u", sink.skipped.cut, gaps);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"a block is read whole or not at all", a_block_is_read_whole_or_not_at_all},
                                                 {"a ring is read whole or not at all", a_ring_is_read_whole_or_not_at_all},
                                                 {"each whole packet is shown once", each_whole_packet_is_shown_once}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
