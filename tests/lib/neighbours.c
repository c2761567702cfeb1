/* SPDX-License-Identifier: MIT
 *
 * See neighbours.h.
 */
#include "neighbours.h"

#include "core/base/check.h"
#include "core/wire/frames.h"
#include "core/wire/message.h"
#include "core/wire/packet.h"

#include <stdio.h>
#include <stdlib.h>

void neighbours_init(struct neighbours *n, void (*on_output)(struct neighbours *n, const struct hearsay_output *output))
{
    *n = (struct neighbours){.now = 1000000, .on_output = on_output};
    hearsay_options_local(&n->options);
    n->options.name = "n1";
    n->options.advertise = neighbour_address(1);
    n->options.seed = 1;
    n->options.compression = 0;
    n->options.probe_interval_ms = 0;
    n->options.store = true;
    n->options.store_secret[0] = 3;
}

void neighbours_start(struct neighbours *n)
{
    if (n->options.key_count > 0) {
        n->options.cipher = cipher_nettle_of(&n->cipher);
    }
    n->envelope = (struct envelope){.memory = &memory_system,
                                    .cipher = n->options.cipher,
                                    .key_count = n->options.key_count,
                                    .verify_incoming = true,
                                    .verify_outgoing = true,
                                    .encryption_version = (uint8_t)n->options.encryption_version};
    memcpy(n->envelope.keys, n->options.keys, sizeof n->envelope.keys);
    buffer_init(&n->scratch[0], &memory_system);
    buffer_init(&n->scratch[1], &memory_system);
    n->options.allocator = allocator_counting_of(&n->counting);
    n->node = hearsay_create(&n->options, n->now, NULL);
    CHECK(n->node != NULL);
    hearsay_set_wall_clock(n->node, n->now, NEIGHBOURS_NOON + n->now / 1000);
}

bool neighbours_stop(struct neighbours *n)
{
    hearsay_destroy(n->node);
    n->node = NULL;
    buffer_deinit(&n->scratch[0]);
    buffer_deinit(&n->scratch[1]);
    return n->counting.blocks == 0;
}

struct hearsay_address neighbour_address(unsigned number)
{
    return (struct hearsay_address){.bytes = {10, 0, (uint8_t)(number >> 8), (uint8_t)number}, .size = 4, .port = 7946};
}

void neighbour_appears(struct neighbours *n, unsigned number)
{
    static const uint8_t versions[] = {1, 5, 2, 2, 5, 5};
    uint8_t bytes[256];
    char name[16];
    snprintf(name, sizeof name, "n%u", number);
    struct writer w = writer_of(bytes, sizeof bytes);
    struct message_alive alive = {.incarnation = 1,
                                  .node = bytes_of_string(name),
                                  .address = neighbour_address(number),
                                  .versions = bytes_of(versions, sizeof versions)};
    message_encode(&w, &(struct message){.type = MESSAGE_ALIVE, .alive = alive});
    neighbour_says(n, number, writer_bytes(&w));
    if (n->options.store) {
        w = neighbours_begin(n, bytes, sizeof bytes, STORE_MESSAGE_PUSH);
        neighbour_says(n, number, writer_bytes(&w));
    }
    neighbours_take(n);
}

void neighbours_take(struct neighbours *n)
{
    struct hearsay_output output;
    while (hearsay_next_output(n->node, &output)) {
        n->on_output(n, &output);
    }
}

void neighbours_wait(struct neighbours *n, uint64_t us)
{
    uint64_t until = n->now + us;
    for (uint64_t next; (next = hearsay_next_deadline(n->node)) <= until;) {
        n->now = next > n->now ? next : n->now;
        hearsay_tick(n->node, n->now);
        neighbours_take(n);
    }
    n->now = until;
}

struct writer neighbours_begin(const struct neighbours *n, void *bytes, size_t capacity, enum store_message_kind kind)
{
    uint64_t ms = NEIGHBOURS_NOON + n->now / 1000;
    struct writer w = writer_of(bytes, capacity);
    store_message_put_head(&w, &(struct store_message_head){.kind = kind, .hlc = ms << 16, .wall_ms = ms});
    return w;
}

static uint8_t *copy_of(struct hearsay_bytes bytes)
{
    uint8_t *copy = malloc(bytes.size > 0 ? bytes.size : 1);
    CHECK(copy != NULL);
    bytes_copy(copy, bytes.data, bytes.size);
    return copy;
}

void neighbour_says(struct neighbours *n, unsigned number, struct hearsay_bytes message)
{
    struct hearsay_address from = neighbour_address(number);
    struct buffer out = {.memory = &memory_system};
    CHECK(packet_seal(&n->envelope, &message, 1, false, n->scratch, &out));
    uint8_t *copy = copy_of(buffer_bytes(&out));
    hearsay_receive_packet(n->node, n->now, &from, copy, out.size);
    free(copy);
    buffer_deinit(&out);
}

void neighbour_writes(struct neighbours *n, uint32_t stream, struct hearsay_bytes bytes)
{
    uint8_t *copy = copy_of(bytes);
    hearsay_receive_stream(n->node, n->now, stream, copy, bytes.size);
    free(copy);
}

void neighbour_writes_frame(struct neighbours *n, uint32_t stream, struct hearsay_bytes message)
{
    struct buffer out = {.memory = &memory_system};
    CHECK(frames_seal(&n->envelope, message, &out));
    neighbour_writes(n, stream, buffer_bytes(&out));
    buffer_deinit(&out);
}

uint32_t neighbour_calls(struct neighbours *n, unsigned number)
{
    uint8_t bytes[64];
    char name[16];
    struct hearsay_address from = neighbour_address(number);
    uint32_t stream = hearsay_stream_accepted(n->node, n->now, &from);
    if (stream != 0) {
        struct writer w = neighbours_begin(n, bytes, sizeof bytes, STORE_MESSAGE_HELLO);
        size_t begun = store_message_begin(&w, STORE_MESSAGE_NAME);
        writer_put(&w, name, (size_t)snprintf(name, sizeof name, "n%u", number));
        store_message_end(&w, begun);
        neighbour_writes_frame(n, stream, writer_bytes(&w));
    }
    return stream;
}
