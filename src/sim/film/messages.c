/* SPDX-License-Identifier: MIT
 *
 * See messages.h. The nodes of a film neither compress nor encrypt.
 */
#include "sim/film/messages.h"

#include "sim/world/world.h"

#include "core/wire/frames.h"
#include "core/wire/packet.h"

#include <string.h>

#define FRAME_HEAD_BYTES 9
#define LEVEL_BITS 4u /* each node of the tree has 16 children */
#define PRINT_BYTES 4
#define NAME_BYTES_MAX 9

int film_number_of(struct hearsay_bytes name)
{
    int number = 0;
    for (size_t i = 1; i < name.size && i < NAME_BYTES_MAX; i++) {
        number = number * 10 + name.data[i] - '0';
    }
    return number - 1;
}

static void open_object(struct text *out, const char *type)
{
    if (out->data[out->size - 1] != '[') {
        text_puts(out, ",");
    }
    text_printf(out, "{\"is\":\"%s\"", type);
}

static void write_entries(struct text *out, struct reader body)
{
    struct store_message_entry entry;
    while (store_message_next_entry(&body, &entry)) {
        open_object(out, "entry");
        text_printf(out, ",\"key\":%d}", film_number_of(entry.key));
    }
}

static void write_children(struct text *out, struct reader body)
{
    uint8_t level = reader_u8(&body);
    struct store_message_nodes nodes = {0};
    while (store_message_next_nodes(&body, level, &nodes)) {
        open_object(out, "children");
        text_printf(out, ",\"depth\":%u,\"index\":%u}", level / LEVEL_BITS - 1, nodes.parent);
    }
}

static void write_keys(struct text *out, struct reader body)
{
    uint8_t level = reader_u8(&body);
    struct store_message_prints prints = {0};
    while (store_message_next_prints(&body, level, &prints)) {
        open_object(out, "keys");
        text_printf(out, ",\"depth\":%u,\"index\":%u,\"count\":%zu}", level / LEVEL_BITS, prints.index,
                    reader_left(&prints.prints) / PRINT_BYTES);
    }
}

static void write_store(struct text *out, struct store_message *store)
{
    open_object(out, store_message_kind_text(store->head.kind));
    if (store->has_session) {
        text_printf(out, ",\"salt\":%u", store->session.salt);
    }
    if (store->has_beacon) {
        text_printf(out, ",\"keys\":%llu", (unsigned long long)store->beacon.count);
    }
    text_puts(out, "}");

    enum store_message_section_type type;
    struct reader body;
    while (store_message_next_section(&store->sections, &type, &body)) {
        if (type == STORE_MESSAGE_ENTRIES) {
            write_entries(out, body);
        } else if (type == STORE_MESSAGE_NODES) {
            write_children(out, body);
        } else if (type == STORE_MESSAGE_PRINTS) {
            write_keys(out, body);
        }
    }
}

static void write_fields(struct text *out, const struct message *m)
{
    switch (m->type) {
    case MESSAGE_PING:
        text_printf(out, ",\"sequence\":%u", m->ping.sequence);
        break;
    case MESSAGE_INDIRECT_PING:
        text_printf(out, ",\"sequence\":%u,\"of\":%d", m->indirect_ping.sequence, film_number_of(m->indirect_ping.node));
        break;
    case MESSAGE_ACK:
        text_printf(out, ",\"sequence\":%u", m->ack.sequence);
        break;
    case MESSAGE_NACK:
        text_printf(out, ",\"sequence\":%u", m->nack_sequence);
        break;
    case MESSAGE_SUSPECT:
    case MESSAGE_DEAD:
        text_printf(out, ",\"of\":%d,\"incarnation\":%u", film_number_of(m->accusation.node), m->accusation.incarnation);
        break;
    case MESSAGE_ALIVE:
        text_printf(out, ",\"of\":%d,\"incarnation\":%u", film_number_of(m->alive.node), m->alive.incarnation);
        break;
    default:
        break;
    }
}

static void write_message(struct text *out, struct hearsay_bytes bytes)
{
    struct store_message store;
    if (bytes.data[0] == MESSAGE_STORE && store_message_decode(bytes, &store, NULL)) {
        write_store(out, &store);
        return;
    }

    struct message m;
    bool is_decoded = message_decode(bytes, &m);
    bool is_accusation = is_decoded && (m.type == MESSAGE_SUSPECT || m.type == MESSAGE_DEAD);
    if (is_accusation && m.accusation.node.size == 0) { /* it accuses nobody, and only names the packet's recipient */
        return;
    }
    open_object(out, message_type_text(bytes.data[0]));
    if (is_decoded) {
        write_fields(out, &m);
    }
    text_puts(out, "}");
}

static void write_datagram(struct text *out, struct hearsay_bytes bytes)
{
    struct envelope envelope = {.memory = &world_memory};
    struct buffer scratch[2];
    struct packet packet;
    buffer_init(&scratch[0], &world_memory);
    buffer_init(&scratch[1], &world_memory);

    bool is_open = packet_open(&envelope, bytes, scratch, &packet) == ENVELOPE_OK;
    for (unsigned i = 0; is_open && i < packet.count; i++) {
        write_message(out, packet.parts[i]);
    }

    buffer_deinit(&scratch[0]);
    buffer_deinit(&scratch[1]);
}

/* One write holds whole frames, or one message of memberlist. */
static void write_stream(struct text *out, struct hearsay_bytes bytes)
{
    if (bytes.size > 0 && !frames_carry(bytes.data[0])) {
        write_message(out, bytes);
        return;
    }

    while (bytes.size > FRAME_HEAD_BYTES && frames_carry(bytes.data[0])) {
        struct reader head = reader_of(bytes_of(bytes.data + 1, 4));
        size_t size = reader_u32(&head);
        if (size == 0 || size > bytes.size - FRAME_HEAD_BYTES) {
            return;
        }
        write_message(out, bytes_of(bytes.data + FRAME_HEAD_BYTES, size));
        bytes = bytes_of(bytes.data + FRAME_HEAD_BYTES + size, bytes.size - FRAME_HEAD_BYTES - size);
    }
}

bool film_messages_write(struct text *out, struct hearsay_bytes bytes, bool is_stream)
{
    size_t begun = out->size;
    text_puts(out, "[");
    if (is_stream) {
        write_stream(out, bytes);
    } else {
        write_datagram(out, bytes);
    }
    text_puts(out, "]");
    return strstr(out->data + begun, "\"store") != NULL;
}
