/* SPDX-License-Identifier: MIT
 *
 * Two nodes with the memberlist personality set their own states and exchange them, while their stream is cut into pieces, damaged or
 * closed. An undamaged exchange delivers exactly the peer's state, and only to a node that has set one itself. No memory leaks.
 *
 * Input: settings, then steps of three bytes: what (bits 0..1), which node (bit 2), and a number.
 */
#include "fuzz.h"

#include "../lib/allocator_counting.h"
#include "core/base/rng.h"

#include <hearsay/hearsay.h>
#include <string.h>

#define STEPS_MOST 24

enum step { STEP_SET, STEP_EXCHANGE, STEP_DAMAGE, STEP_CLOSE };

static struct side {
    struct hearsay_node *node;
    struct hearsay_address address;
    struct cipher_nettle cipher;
    uint8_t state[1 << 16];
    size_t size;
    bool has_state;
    uint32_t stream;
    struct buffer written;
    unsigned states, right_states; /* that it was given in this exchange */
} sides[2];

static uint64_t now;

static void start(unsigned who, uint8_t settings, struct allocator_counting *counting)
{
    struct side *s = &sides[who];
    struct envelope envelope;
    struct hearsay_options options;
    *s = (struct side){.address = {.bytes = {10, 0, 0, (uint8_t)(who + 1)}, .size = 4, .port = 7946}};
    fuzz_envelope(&envelope, &s->cipher, settings);

    hearsay_options_lan(&options);
    hearsay_options_memberlist(&options);
    options.name = who == 0 ? "a" : "b";
    options.advertise = s->address;
    options.seed = who + 1;
    options.label = settings & FUZZ_LABEL ? "blue" : NULL;
    memcpy(options.keys, envelope.keys, sizeof options.keys);
    options.key_count = envelope.key_count;
    options.cipher = envelope.cipher;
    options.compression = envelope.compression;
    options.allocator = allocator_counting_of(counting);

    s->node = hearsay_create(&options, now, NULL);
    FUZZ_CHECK(s->node != NULL);
}

static void take_outputs(unsigned who)
{
    struct side *s = &sides[who];
    for (struct hearsay_output output; hearsay_next_output(s->node, &output);) {
        if (output.type == HEARSAY_OPEN_STREAM) {
            s->stream = output.stream;
        } else if (output.type == HEARSAY_SEND_STREAM) {
            FUZZ_CHECK(buffer_append(&s->written, output.bytes.data, output.bytes.size));
        } else if (output.type == HEARSAY_NOTIFY && output.event.type == HEARSAY_REMOTE_STATE) {
            FUZZ_CHECK(s->has_state);
            s->states++;
            s->right_states += bytes_equal(output.event.payload, bytes_of(sides[!who].state, sides[!who].size));
        }
    }
}

static void set_state(struct side *s, unsigned number)
{
    struct rng rng;
    rng_init(&rng, number);
    s->size = number >> rng_below(&rng, 17);
    for (size_t i = 0; i < s->size; i++) {
        s->state[i] = (uint8_t)rng_below(&rng, 1 + number % 256);
    }

    s->has_state = true;
    FUZZ_CHECK(hearsay_set_local_state(s->node, now, s->state, s->size) == HEARSAY_OK);
}

static void carry(unsigned from, enum step step, unsigned number)
{
    struct buffer *written = &sides[from].written;
    size_t size = step == STEP_CLOSE ? number % (written->size + 1) : written->size, piece = 1 + number % 3000;
    if (step == STEP_DAMAGE && size > 0) {
        written->data[(number >> 8) % size] ^= (uint8_t)number;
    }

    for (size_t at = 0; at < size; at += piece) {
        hearsay_receive_stream(sides[!from].node, now, sides[!from].stream, written->data + at, piece < size - at ? piece : size - at);
        take_outputs(!from);
    }
}

static void exchange(unsigned who, enum step step, unsigned number)
{
    struct side *caller = &sides[who], *callee = &sides[!who];
    for (unsigned i = 0; i < 2; i++) {
        buffer_init(&sides[i].written, &memory_system);
        sides[i].states = sides[i].right_states = 0;
    }

    struct hearsay_target target = {.address = callee->address};
    FUZZ_CHECK(hearsay_join(caller->node, now, &target, 1, false, &(uint32_t){0}) == HEARSAY_OK);
    take_outputs(who);
    callee->stream = hearsay_stream_accepted(callee->node, now, &caller->address);
    hearsay_stream_connected(caller->node, now, caller->stream);
    take_outputs(who);
    carry(who, number % 3 == 0 ? STEP_EXCHANGE : step, number);
    carry(!who, step, number);

    for (unsigned i = 0; i < 2; i++) {
        hearsay_stream_closed(sides[i].node, now, sides[i].stream, HEARSAY_CLOSE_END);
        take_outputs(i);
        buffer_deinit(&sides[i].written);
    }
}

/* Damage can leave members behind whose versions make later exchanges fail. */
static void check_states(enum step step, bool was_damaged)
{
    for (unsigned i = 0; i < 2; i++) {
        const struct side *s = &sides[i];
        FUZZ_CHECK(step == STEP_DAMAGE || s->states == s->right_states);
        FUZZ_CHECK(step != STEP_EXCHANGE || was_damaged || s->states == (s->has_state && sides[!i].size > 0));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct allocator_counting counting = {0};
    bool was_damaged = false;
    if (size < 1) {
        return 0;
    }
    now = 1000000;
    start(0, data[0], &counting);
    start(1, data[0], &counting);

    for (size_t at = 1; at + 3 <= size && at / 3 < STEPS_MOST; at += 3, now += 1000) {
        enum step step = (enum step)(data[at] & 3);
        unsigned who = data[at] >> 2 & 1, number = (unsigned)(data[at + 1] << 8 | data[at + 2]);
        was_damaged |= step == STEP_DAMAGE;
        if (step == STEP_SET) {
            set_state(&sides[who], number);
        } else {
            exchange(who, step, number);
            check_states(step, was_damaged);
        }
    }

    hearsay_destroy(sides[0].node);
    hearsay_destroy(sides[1].node);
    FUZZ_CHECK(counting.blocks == 0);
    return 0;
}
