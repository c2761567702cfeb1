/* SPDX-License-Identifier: MIT
 *
 * Two nodes keep a set equal while the input changes, repeats and drops their messages of sets, and disturbs their programs. So the fuzzer
 * reaches every stage of a comparison. Memory must stay bounded, and the tables must become equal once the input has ended.
 */
#include "fuzz.h"

#include "tests/lib/allocator_counting.h"
#include "tests/repair/model.h"
#include "core/wire/crc.h"
#include "core/wire/set_message.h"
#include <hearsay/hearsay.h>

#define KEYS 600
#define STREAMS 64
#define FRAME_HEAD 9
#define PACKET_HEAD 5

static struct side {
    struct hearsay_node *node;
    struct hearsay_address address;
    struct allocator_counting memory;
    struct model table;
    struct hearsay_set_options options;
    struct hearsay_set_request request;
    bool is_asked;
    uint32_t set, streams[STREAMS]; /* the two ends of a stream have the same index */
} sides[2];
static struct reader input; /* gives zeros at its end, and a zero disturbs nothing */
static uint64_t now;

static void report(void *user, uint64_t position, uint64_t before, uint64_t after, uint64_t moment)
{
    struct side *s = user;
    FUZZ_CHECK(hearsay_set_change(s->node, now, s->set, position, before, after, moment) == HEARSAY_OK);
}

static void open_set(struct side *s)
{
    s->is_asked = false;
    while (hearsay_set_open(s->node, now, &s->options, &s->set) != HEARSAY_OK) {
        FUZZ_CHECK(s->memory.failures > 0);
    }
}

static size_t index_of(const struct side *s, uint32_t stream)
{
    size_t i = 0;
    while (i < STREAMS && s->streams[i] != stream) {
        i++;
    }
    return i;
}

static void break_stream(size_t i)
{
    for (struct side *s = sides; i < STREAMS && s < sides + 2 && s->streams[i] != 0; s++) {
        hearsay_stream_closed(s->node, now, s->streams[i], HEARSAY_CLOSE_RESET);
        s->streams[i] = 0;
    }
}

/* Changes the message behind `head`, and makes sizes and checksum fit. Returns how often to deliver it. */
static unsigned tamper(struct writer *w, size_t head)
{
    uint8_t how = reader_u8(&input), *message = w->data + head;
    if (how < 1 || how > 4) {
        return how == 5 ? reader_u8(&input) % 8 : 1;
    }
    size_t at = 1 + reader_u16(&input) % (w->size - head - 1);
    if (how == 1) {
        message[at] ^= reader_u8(&input);
    } else {
        struct hearsay_bytes more = reader_take(&input, reader_u8(&input));
        w->size = how == 2 ? head + at : w->size;
        for (unsigned i = 0; i < (how == 4 ? 200 : 1); i++) {
            writer_put(w, more.data, more.size);
        }
        if (message[1] == SET_MESSAGE_STEP) {
            bytes_put_u32(message + 2, (uint32_t)(w->size - head - 2));
        }
    }
    bytes_put_u32(w->data + 1, (uint32_t)(w->size - head));
    bytes_put_u32(message - 4, crc_of(bytes_of(message, w->size - head)));
    return 1;
}

static void deliver(struct side *from, struct side *to, const struct hearsay_output *output)
{
    static uint8_t bytes[2 << 20];
    bool is_packet = output->type == HEARSAY_SEND_PACKET;
    size_t head = is_packet ? PACKET_HEAD : FRAME_HEAD, i = is_packet ? 0 : index_of(from, output->stream);
    struct writer w = writer_of(bytes, sizeof bytes);
    writer_put(&w, output->bytes.data, output->bytes.size);
    for (unsigned times = w.size > head + 1 && bytes[head] == MESSAGE_SET ? tamper(&w, head) : 1; times > 0; times--) {
        if (is_packet) {
            hearsay_receive_packet(to->node, now, &from->address, bytes, w.size);
        } else if (i < STREAMS) {
            hearsay_receive_stream(to->node, now, to->streams[i], bytes, w.size);
        }
    }
}

static void connect_stream(struct side *from, struct side *to, uint32_t stream)
{
    size_t i = index_of(from, 0);
    if (i == STREAMS || (to->streams[i] = hearsay_stream_accepted(to->node, now, &from->address)) == 0) {
        hearsay_stream_closed(from->node, now, stream, HEARSAY_CLOSE_RESET);
    } else {
        from->streams[i] = stream;
        hearsay_stream_connected(from->node, now, stream);
    }
}

static void answer(struct side *s, bool is_ok)
{
    size_t count = is_ok ? model_answer(&s->table, &s->request) : 0;
    hearsay_err err = hearsay_set_answer(s->node, now, s->set, s->table.rows, count, is_ok);
    FUZZ_CHECK(err == HEARSAY_OK || err == HEARSAY_ERR_NO_MEMORY);
    s->is_asked = err != HEARSAY_OK;
}

static bool serve(struct side *s, struct side *other)
{
    struct hearsay_output output;
    if (!hearsay_next_output(s->node, &output)) {
        s->is_asked |= hearsay_set_next_request(s->node, &s->request);
        uint8_t how = s->is_asked ? reader_u8(&input) : 0;
        if (!s->is_asked || how == 6) {
            return false;
        }
        answer(s, how != 7);
    } else if (output.type == HEARSAY_OPEN_STREAM) {
        connect_stream(s, other, output.stream);
    } else if (output.type == HEARSAY_CLOSE_STREAM) {
        break_stream(index_of(s, output.stream));
    } else if (output.type == HEARSAY_SEND_PACKET || output.type == HEARSAY_SEND_STREAM) {
        deliver(s, other, &output);
    }
    return true;
}

static void disturb(struct side *s)
{
    switch (reader_u8(&input)) {
    case 8:
        model_write(&s->table, KEYS / 4 + reader_u8(&input), 2 * hearsay_set_moment(s->node, now));
        break;
    case 9:
        FUZZ_CHECK(hearsay_set_close(s->node, now, s->set) == HEARSAY_OK);
        open_set(s);
        break;
    case 10:
        break_stream(reader_u8(&input) % 4);
        break;
    case 11:
        s->memory.fail_from = s->memory.calls + 1 + reader_u8(&input) % 16;
        break;
    case 12:
        FUZZ_CHECK(hearsay_set_rescan(s->node, now, s->set, MODEL_EVERYWHERE) == HEARSAY_OK);
        break;
    default:
        break;
    }
}

static void live(void)
{
    now += 200000;
    for (struct side *s = sides; s < sides + 2; s++) {
        disturb(s);
        hearsay_tick(s->node, now);
    }
    while (serve(&sides[0], &sides[1]) || serve(&sides[1], &sides[0])) {
    }
}

static void start(struct side *s, uint8_t number)
{
    struct hearsay_options o;
    *s = (struct side){.address = {{10, 0, 0, number}, 7946, 4}, .memory.fail_once = true};
    hearsay_options_lan(&o);
    o.name = number == 1 ? "a" : "b";
    o.advertise = s->address;
    o.seed = number;
    o.compression = 0;
    o.allocator = allocator_counting_of(&s->memory);
    s->node = hearsay_create(&o, now, NULL);
    FUZZ_CHECK(s->node != NULL);
    hearsay_set_wall_clock(s->node, now, 1700000000000);
}

static void fill(struct side *s, uint64_t mask, uint8_t shape)
{
    model_init(&s->table, KEYS, 1, mask);
    s->table.on_change = report;
    s->table.user = s;
    s->options = (struct hearsay_set_options){"orders", MODEL_EVERYWHERE, .expected_rows = shape & 1 ? 1 : 3000, .replicas = 2};
    if (shape & 2) {
        s->options.range = (struct hearsay_range){s->table.positions[KEYS / 4], s->table.positions[KEYS - KEYS / 4]};
    }
    for (size_t key = 0; key < KEYS; key++) {
        s->table.versions[key] = key % (1 + shape) == 0 ? 0 : 2 * key;
    }
    open_set(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint32_t ticket;
    now = 1;
    input = reader_of(bytes_of(NULL, 0));
    start(&sides[0], 1);
    start(&sides[1], 2);
    FUZZ_CHECK(hearsay_join(sides[0].node, now, &(struct hearsay_target){.address = sides[1].address}, 1, false, &ticket) == HEARSAY_OK);
    live();
    input = reader_of(bytes_of(data, size < 2048 ? size : 2048));
    uint64_t mask = UINT64_MAX >> reader_u8(&input) % 52;
    fill(&sides[0], mask, reader_u8(&input));
    fill(&sides[1], mask, reader_u8(&input));
    while (reader_left(&input) > 0) {
        live();
    }
    for (size_t i = 0; i < STREAMS; i++) {
        break_stream(i);
    }
    struct hearsay_range common = {sides[0].table.positions[KEYS / 4], sides[0].table.positions[KEYS - KEYS / 4]};
    for (unsigned steps = 0; model_differences(&sides[0].table, &sides[1].table, common) > 0; steps++) {
        FUZZ_CHECK(steps < 1000);
        live();
    }
    for (struct side *s = sides; s < sides + 2; s++) {
        hearsay_destroy(s->node);
        model_deinit(&s->table);
        FUZZ_CHECK(s->memory.blocks == 0 && s->memory.bytes_most < 8 << 20);
    }
    return 0;
}
