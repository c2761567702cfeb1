/* SPDX-License-Identifier: MIT
 *
 * Members tell one node of numbered events and queries, ask for them, and answer its questions, while time passes. All messages are well
 * formed, but they contradict each other: a life changes its name, and positions and ages jump. The payload follows from life and number,
 * so the target sees if the node garbles a message. The node must also deliver the events of a life once and in order.
 */
#include "choices.h"
#include "fuzz.h"

#include "../lib/neighbours.h"
#include "core/membership/recipient.h"
#include "core/wire/packet.h"
#include "core/wire/serf_message.h"

enum { MEMBERS = 4, LIVES = 3, NUMBERS = 12, PAYLOAD_MAX = 300, ROOM = 2000 };

static const char *const names[] = {"n2", "n3", "n4", "n",
                                    "a-name-that-is-much-longer-than-the-shortest-of-all-the-events.eu-central-1.internal"};
static struct neighbours world;
static uint64_t reported[LIVES + 1]; /* by life: the last number that the host has had, or was told that it missed */

static struct hearsay_bytes payload_of(uint64_t life, uint64_t number, uint8_t room[PAYLOAD_MAX])
{
    size_t size = number % 2 == 0 ? 1 : number * PAYLOAD_MAX / NUMBERS;
    memset(room, (int)(life * NUMBERS + number), size);
    return bytes_of(room, size);
}

static void check_message(uint64_t life, uint64_t number, struct hearsay_bytes name, struct hearsay_bytes payload)
{
    uint8_t room[PAYLOAD_MAX];
    FUZZ_CHECK(life >= 1 && life <= LIVES && number >= 1 && number <= NUMBERS);
    FUZZ_CHECK(bytes_equal(name, bytes_of_string("deploy")) && bytes_equal(payload, payload_of(life, number, room)));
}

static void check_datagram(struct hearsay_bytes datagram)
{
    struct packet packet;
    FUZZ_CHECK(packet_open(&world.envelope, datagram, world.scratch, &packet) == ENVELOPE_OK);
    for (unsigned i = 0; i < packet.count; i++) {
        struct serf_message m;
        if (packet.parts[i].data[0] != MESSAGE_USER) {
            continue;
        }
        FUZZ_CHECK(serf_message_decode(bytes_of(packet.parts[i].data + 1, packet.parts[i].size - 1), &m));
        if (m.type == SERF_USER_EVENT) {
            check_message(m.stamp.life, m.stamp.number, m.user_event.name, m.user_event.payload);
        } else if (m.type == SERF_QUERY) {
            check_message(m.stamp.life, m.stamp.number, m.query.name, m.query.payload);
        }
    }
}

static void on_output(struct neighbours *, const struct hearsay_output *output)
{
    const struct hearsay_event *event = &output->event;
    if (output->type == HEARSAY_SEND_PACKET) {
        check_datagram(output->bytes);
    } else if (output->type == HEARSAY_NOTIFY && event->type == HEARSAY_USER_EVENT) {
        check_message(event->life, event->number, bytes_of_string(event->name), event->payload);
        FUZZ_CHECK(event->number > reported[event->life]);
        reported[event->life] = event->number;
    } else if (output->type == HEARSAY_NOTIFY && event->type == HEARSAY_EVENTS_MISSED) {
        FUZZ_CHECK(event->life <= LIVES && event->number > reported[event->life] && event->last_number >= event->number);
        reported[event->life] = event->last_number;
    }
}

/* ---- what members say ---- */

static uint64_t some_life(void)
{
    return 1 + choose(LIVES);
}

static uint64_t some_number(void)
{
    return one_in(64) ? UINT64_MAX >> choose(4) : choose(NUMBERS + 2);
}

static uint32_t some_age_ms(void)
{
    return one_in(8) ? UINT32_MAX >> choose(16) : choose(256) * 4;
}

static void put_numbered(struct writer *w, unsigned member)
{
    uint8_t room[PAYLOAD_MAX];
    struct serf_stamp stamp = {.life = some_life()};
    stamp.number = 1 + choose(NUMBERS);
    stamp.age_ms = some_age_ms();
    stamp.sender = bytes_of_string(one_in(4) ? ONE_OF(names) : names[stamp.life - 1]);
    if (one_in(4)) {
        stamp.former.life = some_life();
        stamp.former.end = choose(NUMBERS);
    }
    struct hearsay_bytes name = bytes_of_string("deploy"), payload = payload_of(stamp.life, stamp.number, room);
    uint64_t ltime = stamp.number * LIVES + stamp.life;
    struct serf_message event = {.type = SERF_USER_EVENT, .user_event = {.ltime = ltime, .name = name, .payload = payload}};
    struct serf_message query = {.type = SERF_QUERY,
                                 .query = {.ltime = ltime,
                                           .address = neighbour_address(member),
                                           .source_node = stamp.sender,
                                           .flags = SERF_QUERY_ACK,
                                           .timeout_ns = 5000000000,
                                           .name = name,
                                           .payload = payload}};
    writer_u8(w, MESSAGE_USER);
    serf_message_encode(w, one_in(4) ? &query : &event);
    serf_stamp_encode(w, &stamp);
}

static enum repair_kind put_position(struct writer *w, uint8_t history, uint64_t life)
{
    struct repair_position position = {.history = history, .life = life, .end = some_number()};
    position.age_ms = some_age_ms();
    position.sender = bytes_of_string(ONE_OF(names));
    repair_message_put_position(w, &position);
    if (one_in(3)) {
        struct repair_reminder reminder = {.ltime = some_number(), .lacks_ack = true};
        reminder.id = (uint32_t)some_number();
        reminder.lacks_answer = one_in(2);
        repair_message_put_reminder(w, &reminder);
    } else if (one_in(2)) {
        writer_u64(w, some_number());
    }
    return REPAIR_POSITIONS;
}

static enum repair_kind put_ask(struct writer *w, uint8_t history, uint64_t life)
{
    struct repair_ask ask = {.history = history, .life = life, .horizon_ms = one_in(2) ? UINT32_MAX : some_age_ms()};
    for (unsigned count = 1 + choose(3); ask.count < count; ask.count++) {
        ask.ranges[ask.count].first = some_number();
        ask.ranges[ask.count].end = some_number();
    }
    repair_message_encode_ask(w, &ask);
    return REPAIR_ASK;
}

static enum repair_kind put_resent(struct writer *w, uint8_t history, uint64_t life)
{
    struct repair_resent resent = {.history = history, .life = life, .first = one_in(2) ? reported[life] + 1 : some_number()};
    resent.kept = some_number();
    resent.gone_ms = some_age_ms();
    repair_message_encode_resent(w, &resent);
    return REPAIR_RESENT;
}

/* ---- steps ---- */

static void gossip(unsigned member)
{
    uint8_t message[ROOM];
    struct writer w = writer_of(message, sizeof message);
    put_numbered(&w, member);
    neighbour_says(&world, member, writer_bytes(&w));
}

static void repair(unsigned member)
{
    static enum repair_kind (*const bodies[])(struct writer *, uint8_t, uint64_t) = {put_position, put_ask, put_ask, put_resent};
    uint8_t mark[RECIPIENT_BYTES_MAX], body[ROOM], message[ROOM], numbered[ROOM];
    struct writer b = writer_of(body, ROOM), w = writer_of(message, ROOM), behind = writer_of(numbered, ROOM);
    struct hearsay_address from = neighbour_address(member);
    struct buffer out = {.memory = &memory_system};
    uint8_t history = one_in(4);
    uint64_t life = some_life();
    enum repair_kind kind = one_in(5) ? REPAIR_FACTS : ONE_OF(bodies)(&b, history, life);
    repair_message_encode(&w, kind, writer_bytes(&b));
    if (kind == REPAIR_FACTS) {
        put_numbered(&behind, member);
    }
    struct hearsay_bytes parts[] = {recipient_encode(bytes_of_string("n1"), bytes_of_string(names[member - 2]), &from, mark),
                                    writer_bytes(&w), writer_bytes(&behind)};
    FUZZ_CHECK(packet_seal(&world.envelope, parts, behind.size > 0 ? 3 : 2, false, world.scratch, &out));
    hearsay_receive_packet(world.node, world.now, &from, out.data, out.size);
    buffer_deinit(&out);
}

static void pass_time(unsigned)
{
    uint64_t step = one_in(16) ? 200000 : 1000;
    neighbours_wait(&world, step * choose(256));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const steps[])(unsigned) = {gossip, gossip, repair, repair, repair, pass_time};
    choices = reader_of(bytes_of(data, size < 2000 ? size : 2000));
    memset(reported, 0, sizeof reported);
    neighbours_init(&world, on_output);
    world.options.store = false;
    world.options.event_history_s = one_in(4) ? 1 : world.options.event_history_s;
    neighbours_start(&world);
    for (unsigned member = 2; member <= MEMBERS; member++) {
        neighbour_appears(&world, member);
    }
    world.counting.fail_every = one_in(4) ? 2 + choose(100) : 0;
    while (reader_left(&choices) > 0) {
        unsigned member = 2 + choose(MEMBERS - 1);
        ONE_OF(steps)(member);
        neighbours_take(&world);
    }
    FUZZ_CHECK(neighbours_stop(&world));
    return 0;
}
