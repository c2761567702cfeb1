/* SPDX-License-Identifier: MIT
 *
 * One node among members that know the key. They send well-formed messages of every kind, in any order and on any stream, while time
 * passes, the application makes calls and memory runs out. The node must survive, bound its output and free everything.
 */
#include "choices.h"
#include "fuzz.h"

#include "../lib/neighbours.h"
#include "core/membership/abilities.h"
#include "core/base/sketch.h"
#include "core/detector/early/connection_check.h"
#include "core/membership/recipient.h"
#include "core/store/entry.h"
#include "core/wire/event_offer.h"
#include "core/wire/frames.h"
#include "core/wire/packet.h"
#include "core/wire/serf_message.h"

enum { STREAMS = 16, MEMBERS = 6, ROOM = 1 << 17, OUTPUT_MAX = 6 << 20, REPAIR_OUTPUT_MAX = 1 << 17 };

struct open_stream {
    uint32_t id;
    bool is_connected;
};

static const char *const names[] = {"", "n1", "n2", "n3", "n4", "n5", "n6"};
static const char *const keys[] = {"a", "b", "c", "d", "e", "f", "_service/n1/web", "_service/n2/web"};
static const char *const events[] = {"00000001\1ax", "00000002\1by", "00000003\1cz"}; /* large ones: time, name, payload */
static const uint32_t sizes[] = {0, 1, 10, 10, 40, 40, 1000, 1000, 2000, 70000};
static const uint8_t zeros[70000];
static uint8_t long_name[HEARSAY_NAME_MAX], room[ROOM];
static struct neighbours world;

/* What the members have learned from the node, so that they can answer it. */
static struct knowledge {
    struct entry_keys keys;
    struct open_stream streams[STREAMS];
    unsigned stream_count;
    struct store_message_session question;
    uint64_t number, batch, query;
    uint32_t sequence;
    struct serf_response response; /* to its last query */
    size_t output_bytes;
    struct buffer echo; /* its last output on a stream */
} known;

/* ---- listening ---- */

static void overhear(struct hearsay_bytes bytes)
{
    struct store_message m;
    struct message swim;
    struct serf_message serf;
    struct reader body;
    enum store_message_section_type type;
    if (message_decode(bytes, &swim) && swim.type == MESSAGE_PING) {
        known.sequence = swim.ping.sequence;
    }
    if (bytes.data[0] == MESSAGE_USER && serf_message_decode(bytes_of(bytes.data + 1, bytes.size - 1), &serf) && serf.type == SERF_QUERY) {
        known.response = (struct serf_response){.ltime = serf.query.ltime, .id = serf.query.id};
    }
    if (bytes.data[0] != MESSAGE_STORE) {
        return;
    }
    FUZZ_CHECK(store_message_decode(bytes, &m, NULL));
    if (m.head.kind == STORE_MESSAGE_ASK) {
        known.question = m.session;
    }
    while (store_message_next_section(&m.sections, &type, &body)) {
        if (type == STORE_MESSAGE_IDS || type == STORE_MESSAGE_WANTED_KEYS || type == STORE_MESSAGE_ITEMS) {
            (void)store_message_next_number(&body, &known.number);
        }
    }
}

static void overhear_stream(struct hearsay_bytes bytes)
{
    struct frames frames;
    struct hearsay_bytes message;
    frames_init(&frames, &world.envelope);
    buffer_clear(&known.echo);
    FUZZ_CHECK(frames_feed(&frames, bytes) && buffer_append(&known.echo, bytes.data, bytes.size));
    while (frames_next(&frames, &message) == STREAM_WHOLE) {
        overhear(message);
    }
    frames_deinit(&frames);
}

static void add_stream(uint32_t id, bool is_connected)
{
    unsigned place = known.stream_count < STREAMS ? known.stream_count++ : id % STREAMS;
    known.streams[place] = (struct open_stream){id, is_connected};
}

static void remove_stream(uint32_t id)
{
    for (unsigned i = known.stream_count; i-- > 0;) {
        if (known.streams[i].id == id) {
            known.streams[i] = known.streams[--known.stream_count];
        }
    }
}

static void on_output(struct neighbours *n, const struct hearsay_output *output)
{
    struct packet packet;
    if (output->type == HEARSAY_SEND_PACKET) {
        known.output_bytes += output->bytes.size;
        FUZZ_CHECK(packet_open(&n->envelope, output->bytes, n->scratch, &packet) == ENVELOPE_OK);
        for (unsigned i = 0; i < packet.count; i++) {
            overhear(packet.parts[i]);
        }
    } else if (output->type == HEARSAY_SEND_STREAM) {
        known.output_bytes += output->bytes.size;
        overhear_stream(output->bytes);
    } else if (output->type == HEARSAY_OPEN_STREAM) {
        add_stream(output->stream, false);
    } else if (output->type == HEARSAY_CLOSE_STREAM) {
        remove_stream(output->stream);
    } else if (output->type == HEARSAY_PERSIST) {
        known.batch = output->persist.batch;
    } else if (output->type == HEARSAY_NOTIFY && output->event.type == HEARSAY_QUERY) {
        known.query = output->event.query;
    }
}

/* ---- messages of the store ---- */

static uint64_t wall_ms(void)
{
    return NEIGHBOURS_NOON + world.now / 1000;
}

static uint64_t some_clock(void)
{
    uint64_t step = one_in(8) ? 10000 : 100;
    return (wall_ms() + 50 * step - choose(256) * step) << 16;
}

static uint64_t hash_of(const char *text)
{
    return siphash_of(&known.keys.value, bytes_of_string(text));
}

static uint64_t some_number(void)
{
    switch (choose(6)) {
    case 0:
        return known.number;
    case 1:
        return hash_of(ONE_OF(events));
    case 2:
        return (uint64_t)choose(256) - 1;
    default:
        return entry_place(&known.keys, bytes_of_string(ONE_OF(keys)));
    }
}

static void put_entry(struct writer *w)
{
    struct store_message_entry e = {.value_size = sizeof zeros, .key = bytes_of_string(ONE_OF(keys))};
    e.flags = (uint8_t)(one_in(2) ? STORE_MESSAGE_ENTRY_OFFER : choose(16));
    e.hlc = some_clock();
    e.origin = hash_of(ONE_OF(names));
    e.expires_hlc = e.flags & STORE_MESSAGE_ENTRY_EXPIRES ? some_clock() : 0;
    e.value = bytes_of(zeros, e.flags & (STORE_MESSAGE_ENTRY_OFFER | STORE_MESSAGE_ENTRY_TOMBSTONE) ? 0 : choose(64));
    store_message_put_entry(w, &e);
}

static void put_group(struct writer *w, bool has_nodes)
{
    uint32_t next = 0, prints[4], count = choose(4), is_deep = choose(2), index = is_deep * choose(16);
    writer_u8(w, (uint8_t)(4 * (is_deep + has_nodes)));
    if (has_nodes) {
        store_message_put_nodes(w, &next, &(struct store_message_nodes){.parent = index, .bitmap = (uint16_t)choose(65536)});
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        prints[i] = (uint32_t)(some_number() >> 32);
    }
    store_message_put_prints(w, &next, index, prints, count);
}

static void put_list_item(struct writer *w, enum store_message_section_type type)
{
    if (type == STORE_MESSAGE_ENTRIES) {
        put_entry(w);
    } else if (type == STORE_MESSAGE_EQUAL) {
        writer_u64(w, hash_of(ONE_OF(names)));
        writer_u32(w, (uint32_t)(wall_ms() / 1000 - choose(50)));
    } else if (type == STORE_MESSAGE_OFFERS) {
        writer_u64(w, some_number());
        writer_u64(w, one_in(8) ? UINT64_MAX : some_clock());
    } else {
        writer_u64(w, some_number());
    }
}

static void put_body(struct writer *w, enum store_message_section_type type)
{
    if (type == STORE_MESSAGE_NODES || type == STORE_MESSAGE_PRINTS || type == STORE_MESSAGE_WANTED_PRINTS) {
        put_group(w, type == STORE_MESSAGE_NODES);
    } else if (type == STORE_MESSAGE_BODY) {
        const char *event = ONE_OF(events);
        writer_u64(w, one_in(4) ? known.number : hash_of(event));
        writer_u8(w, 1);
        writer_put(w, event, strlen(event));
    } else if (type == STORE_MESSAGE_NAME) {
        writer_put(w, names[1 + choose(MEMBERS)], 2);
    } else if (type > STORE_MESSAGE_NAME) {
        for (uint32_t i = choose(40); i > 0; i--) {
            writer_u8(w, (uint8_t)choose(256));
        }
    } else {
        for (uint32_t i = 1 + choose(4); i > 0; i--) {
            put_list_item(w, type);
        }
    }
}

static void put_section(struct writer *w)
{
    enum store_message_section_type type = one_in(4) ? STORE_MESSAGE_ENTRIES : 1 + choose(one_in(8) ? 32 : STORE_MESSAGE_NAME);
    if (type == STORE_MESSAGE_BEACON || type == STORE_MESSAGE_SESSION) {
        uint32_t epoch = (uint32_t)(wall_ms() / 1000 - choose(8));
        store_message_put_beacon(w, &(struct store_message_beacon){.epoch = epoch, .count = ONE_OF(sizes)});
    } else if (type == STORE_MESSAGE_RANGE) {
        store_message_put_range(w, &(struct store_message_range){0, UINT64_MAX, ONE_OF(sizes) - 1});
    } else if (type == STORE_MESSAGE_STATUS) {
        uint32_t retry_ms = ONE_OF(sizes);
        store_message_put_status(w, 1 + choose(4), retry_ms);
    } else {
        size_t begun = store_message_begin(w, type);
        put_body(w, type);
        store_message_end(w, begun);
    }
}

static struct hearsay_bytes some_store_message(void)
{
    enum store_message_kind kind = one_in(5) ? STORE_MESSAGE_ITEM : 1 + choose(STORE_MESSAGE_KINDS - 1);
    struct writer w = neighbours_begin(&world, room, ROOM, kind);
    if (kind == STORE_MESSAGE_ASK || kind == STORE_MESSAGE_TELL) {
        struct store_message_session session = known.question;
        session.sequence -= one_in(4);
        session.part = one_in(4) ? (uint16_t)choose(70) : 0;
        session.is_last = !one_in(3);
        store_message_put_session(&w, &session);
    }
    size_t head = w.size;
    for (uint32_t i = choose(4); i > 0; i--) {
        put_section(&w);
    }
    for (size_t size = w.size - head, i = one_in(32) ? choose(200) : 0; i > 0; i--) {
        writer_put(&w, room + head, size);
    }
    return writer_bytes(&w);
}

/* ---- messages of memberlist and Serf ---- */

static struct message_alive some_alive(void)
{
    static const uint8_t versions[] = {1, 5, 2, 2, 5, 5};
    unsigned about = 1 + choose(MEMBERS);
    struct message_alive alive = {.node = bytes_of_string(names[about]), .versions = {versions, sizeof versions}};
    alive.incarnation = (uint32_t)(choose(4) + world.now / 3000000);
    alive.address = neighbour_address(about + one_in(16));
    return alive;
}

/* Few lives and small numbers, so that messages meet. */
static uint64_t some_count(void)
{
    return one_in(32) ? UINT64_MAX >> choose(4) : choose(6);
}

static uint32_t some_age_ms(void)
{
    return one_in(8) ? UINT32_MAX >> choose(16) : choose(256) * 20;
}

static void put_stamp(struct writer *w, unsigned sender)
{
    struct serf_stamp stamp = {
        .life = some_count(), .number = some_count(), .age_ms = some_age_ms(), .sender = bytes_of_string(names[sender])};
    if (one_in(8)) { /* it has restarted under another name */
        stamp.sender = bytes_of(long_name, 1 + choose(sizeof long_name));
    }
    if (one_in(2)) {
        stamp.former = (struct serf_former){some_count(), some_count(), some_age_ms()};
    }
    serf_stamp_encode(w, &stamp);
}

static void put_repair_body(struct writer *w, enum repair_kind kind, unsigned sender)
{
    static const unsigned widths[] = {SKETCH_NARROW, SKETCH_WIDE, 1};
    if (kind == REPAIR_SKETCH || kind == REPAIR_WANT || kind == REPAIR_GONE_SKETCH || kind == REPAIR_GONE_WANT) {
        struct sketch sketch = {0};
        for (uint32_t i = choose(64); i > 0; i--) {
            sketch_toggle(&sketch, sketch_fact(bytes_mix(some_count(), some_count())));
        }
        for (unsigned i = 0, width = ONE_OF(widths); i < SKETCH_ROWS * width; i++) {
            writer_u64(w, sketch.cells[i / width][i % width]);
        }
    } else if (kind == REPAIR_GONE) {
        struct repair_gone gone = {.entry = some_alive()};
        gone.age_ms = some_age_ms();
        gone.ltime = some_count();
        gone.has_left = one_in(2);
        repair_message_encode_gone(w, &gone);
    } else if (kind == REPAIR_POSITIONS) {
        for (uint32_t i = choose(4); i > 0; i--) {
            repair_message_put_position(w, &(struct repair_position){(uint8_t)choose(3), some_count(), some_count(), some_age_ms(),
                                                                     bytes_of_string(names[sender])});
        }
    } else {
        writer_u8(w, (uint8_t)choose(3));
        writer_u64(w, some_count());
        writer_put(w, (uint8_t[]){(uint8_t)choose(256), 0, 0, 0}, kind == REPAIR_ASK ? 4 : 0);
        for (uint32_t i = kind == REPAIR_ASK ? 2 * choose(8) : 2; i > 0; i--) {
            writer_u64(w, some_count());
        }
        writer_u32(w, some_age_ms());
    }
}

static struct hearsay_bytes mark_of(unsigned sender, uint8_t mark[RECIPIENT_BYTES_MAX])
{
    struct hearsay_address address = neighbour_address(sender);
    return recipient_encode(bytes_of_string(one_in(16) ? "n2" : world.options.name), bytes_of_string(names[sender]), &address, mark);
}

static void put_serf_message(struct writer *w, unsigned sender)
{
    static const char *const queries[] = {"load", "_serf_ping", "_serf_conflict", "_serf_list-keys"};
    static const enum serf_type types[] = {SERF_JOIN, SERF_LEAVE, SERF_USER_EVENT, SERF_USER_EVENT, SERF_QUERY, SERF_QUERY_RESPONSE};
    static const uint32_t flags[] = {0, SERF_QUERY_ACK, SERF_QUERY_TOO_LARGE};
    struct serf_message m = {.type = ONE_OF(types)};
    struct hearsay_bytes name = bytes_of_string(ONE_OF(names));
    uint64_t ltime = one_in(32) ? some_number() : choose(256);
    if (m.type == SERF_USER_EVENT) {
        m.user_event = (struct serf_user_event){.ltime = ltime, .name = name};
    } else if (m.type == SERF_QUERY) {
        m.query = (struct serf_query){.ltime = ltime,
                                      .address = neighbour_address(sender),
                                      .source_node = bytes_of_string(names[sender]),
                                      .flags = SERF_QUERY_ACK,
                                      .relay_factor = 2,
                                      .timeout_ns = 1000000000,
                                      .name = bytes_of_string(ONE_OF(queries)),
                                      .payload = name};
    } else if (m.type == SERF_QUERY_RESPONSE) {
        m.response = known.response;
        m.response.from = bytes_of_string(names[sender]);
        m.response.flags = ONE_OF(flags);
        m.response.payload = bytes_of(zeros, choose(10));
    } else {
        m.intent = (struct serf_intent){.ltime = ltime, .node = name, .prune = one_in(2)};
    }
    writer_u8(w, MESSAGE_USER);
    serf_message_encode(w, &m);
    if (one_in(2)) {
        put_stamp(w, sender);
    }
}

static void put_event_offer(struct writer *w, unsigned sender)
{
    uint8_t id[EVENT_ID_BYTES];
    bytes_put_u64(id, choose(8));
    bytes_put_u32(id + 8, event_offer_hash(&(struct serf_user_event){.name = bytes_of_string("deploy")}));
    event_offer_encode(w, &(struct event_offer){choose(4), bytes_of_string(names[sender]), bytes_of(id, sizeof id)});
    if (one_in(8)) {
        w->data[choose(w->size)]++;
    }
}

static struct message some_probe_or_claim(unsigned sender)
{
    struct message_alive about = some_alive();
    struct hearsay_bytes name = bytes_of_string(names[sender]);
    struct hearsay_address source = neighbour_address(sender);
    uint32_t can =
        HEARSAY_WIRE_VERSION | (one_in(2) ? choose(65536) << 8 : HEARSAY_CAN_STORE | HEARSAY_CAN_FETCH | HEARSAY_CAN_WATCH | WATCH_HOLDS);
    struct message m = {.type = one_in(4) ? MESSAGE_ALIVE : choose(MESSAGE_DEAD + 1)};
    if (m.type == MESSAGE_PING) {
        m.ping = (struct message_ping){.source = source, .source_node = name, .abilities = can, .events_from = choose(2)};
        m.ping.sum = some_count();
    } else if (m.type == MESSAGE_INDIRECT_PING) {
        m.indirect_ping = (struct message_indirect_ping){
            .target = about.address, .node = about.node, .nack = true, .source = source, .source_node = name, .abilities = can};
    } else if (m.type == MESSAGE_ACK) {
        m.ack = (struct message_ack){.sequence = known.sequence, .abilities = can, .events_from = choose(2)};
    } else if (m.type == MESSAGE_ALIVE) {
        m.alive = about;
    } else {
        m.accusation = (struct message_accusation){.incarnation = about.incarnation, .node = about.node, .from = name};
    }
    return m;
}

static struct hearsay_bytes some_gossip(unsigned sender, bool is_stream)
{
    struct writer w = writer_of(room, ROOM);
    if (!one_in(3)) {
        struct message m = some_probe_or_claim(sender);
        message_encode(&w, &m);
    } else if (!is_stream) {
        (one_in(4) ? put_event_offer : put_serf_message)(&w, sender);
    } else {
        uint32_t count = choose(MEMBERS);
        message_encode_push_pull_header(&w, &(struct message_push_pull_header){.is_join = one_in(2), .nodes = count});
        while (count-- > 0) {
            struct message_alive entry = some_alive();
            message_encode_push_pull_entry(&w, &entry, one_in(4) ? choose(4) : MESSAGE_STATE_ALIVE);
        }
    }
    return writer_bytes(&w);
}

/* ---- steps ---- */

static void write_stream(uint32_t id, unsigned sender, bool has_frames)
{
    struct buffer out = {.memory = &memory_system};
    FUZZ_CHECK(has_frames || stream_seal(&world.envelope, false, some_gossip(sender, true), &out));
    if (has_frames && one_in(4)) {
        uint8_t frame[1 + RECIPIENT_BYTES_MAX] = {MESSAGE_INTRODUCTION};
        size_t size = 1 + mark_of(sender, frame + 1).size;
        FUZZ_CHECK(frames_seal(&world.envelope, bytes_of(frame, one_in(8) ? 1 + choose(size) : size), &out));
    }
    for (uint32_t i = has_frames ? 1 + choose(3) : 0; i > 0; i--) {
        struct hearsay_bytes message = some_store_message();
        for (uint32_t times = message.size < 100 && one_in(32) ? 200 : 1; times > 0; times--) {
            FUZZ_CHECK(frames_seal(&world.envelope, message, &out));
        }
    }
    size_t first = one_in(4) ? choose(out.size) : 0;
    neighbours_take(&world);
    known.output_bytes = 0;
    neighbour_writes(&world, id, bytes_of(out.data, first));
    neighbour_writes(&world, id, bytes_of(out.data + first, out.size - first));
    neighbours_take(&world);
    FUZZ_CHECK(known.output_bytes <= OUTPUT_MAX);
    buffer_deinit(&out);
}

static void use_stream(unsigned sender)
{
    struct open_stream *stream = &known.streams[choose(known.stream_count + (known.stream_count == 0))];
    uint32_t id = stream->id, what = choose(16);
    if (what == 0) {
        remove_stream(id);
        hearsay_stream_closed(world.node, world.now, id, choose(4));
    } else if (!stream->is_connected) {
        stream->is_connected = true;
        hearsay_stream_connected(world.node, world.now, id);
    } else if (what == 1) {
        hearsay_stream_unsent(world.node, world.now, id, choose(3) << 19);
    } else if (what == 2) {
        neighbour_writes(&world, id, buffer_bytes(&known.echo));
    } else {
        write_stream(id, sender, what > 4);
    }
}

static void dial(unsigned sender)
{
    struct hearsay_address from = neighbour_address(sender);
    bool has_frames = one_in(2);
    uint32_t id = has_frames ? neighbour_calls(&world, sender) : hearsay_stream_accepted(world.node, world.now, &from);
    add_stream(id, true);
    write_stream(id, sender, has_frames);
}

static void send_datagram(unsigned sender)
{
    neighbour_says(&world, sender, one_in(2) ? some_gossip(sender, false) : some_store_message());
}

static void send_repair(unsigned sender)
{
    uint8_t mark[RECIPIENT_BYTES_MAX], body[REPAIR_MESSAGE_BODY_MAX], message[REPAIR_MESSAGE_HEAD + sizeof body];
    struct writer b = writer_of(body, sizeof body), w = writer_of(message, sizeof message);
    struct hearsay_address from = neighbour_address(sender + one_in(8));
    struct buffer out = {.memory = &memory_system};
    enum repair_kind kind = choose(REPAIR_GONE + 2);
    put_repair_body(&b, kind, sender);
    repair_message_encode(&w, kind, bytes_of(body, one_in(16) ? choose(b.size + 1) : b.size));
    struct hearsay_bytes parts[] = {mark_of(sender, mark), writer_bytes(&w), some_gossip(sender, false)};
    FUZZ_CHECK(packet_seal(&world.envelope, parts, 2 + one_in(2), false, world.scratch, &out));
    neighbours_take(&world);
    known.output_bytes = 0;
    hearsay_receive_packet(world.node, world.now, &from, out.data, out.size);
    neighbours_take(&world);
    FUZZ_CHECK(known.output_bytes <= REPAIR_OUTPUT_MAX);
    buffer_deinit(&out);
}

static hearsay_err some_call(struct hearsay_node *node, uint64_t now, unsigned member)
{
    struct hearsay_bytes key = bytes_of_string(ONE_OF(keys)), value = bytes_of(zeros, ONE_OF(sizes));
    bool flag = one_in(2);
    uint32_t ticket;
    switch (choose(14)) {
    case 0:
        return hearsay_delete(node, now, key, 1 + flag, &ticket);
    case 1:
        return hearsay_join(node, now, &(struct hearsay_target){.address = neighbour_address(member), .name = flag ? "n2" : NULL}, 1, flag,
                            &ticket);
    case 2:
        return hearsay_send_event(node, now, "deploy", value.data, value.size, flag);
    case 3:
        return hearsay_send_large_event(node, now, "release", value.data, value.size);
    case 4:
        return hearsay_query(node, now, &(struct hearsay_question){.name = "load", .wants_acks = flag}, &ticket);
    case 5:
        return hearsay_respond(node, now, known.query, value.data, value.size);
    case 6:
        return hearsay_repair(node, now, names[member], &ticket);
    case 7:
        return one_in(16) ? hearsay_leave(node, now) : hearsay_force_leave(node, now, names[member], flag);
    case 8:
        return hearsay_set_tags(node, now, &(struct hearsay_tag){"role", names[member]}, 1);
    case 9:
        (void)hearsay_judge_event(node, now, hash_of(ONE_OF(events)), flag);
        return HEARSAY_OK;
    default:
        return hearsay_put(node, now, key, value, one_in(4) ? 2000 : 0, 1 + flag, &ticket);
    }
}

static void call(unsigned member)
{
    (void)!some_call(world.node, world.now, member);
    hearsay_persisted(world.node, world.now, known.batch, !one_in(10));
}

/* Without ticks, the next input finds deadlines that have passed. */
static void pass_time(unsigned member)
{
    uint64_t step = one_in(8) ? 50000 : 1000, us = step * choose(256);
    if (member % 2 == 0) {
        neighbours_wait(&world, us);
    } else {
        world.now += us;
    }
}

static void start(void)
{
    struct hearsay_options *o = &world.options;
    neighbours_init(&world, on_output);
    o->store = !one_in(8);
    o->store_durable = o->store && one_in(3);
    o->judge_events = one_in(4);
    o->attended_time = one_in(2);
    o->probe_interval_ms = one_in(4) ? 1000 : 0;
    o->streams_max = one_in(4) ? 6 : o->streams_max;
    o->push_pulls_max = one_in(4) ? 3 : o->push_pulls_max;
    o->key_count = one_in(4);
    o->keys[0].size = 16;
    memset(long_name, 'n', sizeof long_name);
    known = (struct knowledge){.echo.memory = &memory_system};
    entry_keys_init(&known.keys, o->store_secret);
    neighbours_start(&world);
    for (unsigned member = 2; member <= MEMBERS; member++) {
        neighbour_appears(&world, member);
    }
    world.counting.fail_every = one_in(4) ? 2 + choose(100) : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const steps[])(unsigned) = {use_stream,    use_stream, use_stream, use_stream,  dial,       send_datagram,
                                              send_datagram, call,       pass_time,  send_repair, send_repair};
    choices = reader_of(bytes_of(data, size));
    start();
    while (reader_left(&choices) > 0 && world.now < 600000000) {
        unsigned member = 2 + choose(MEMBERS - 1);
        ONE_OF(steps)(member);
        if (!one_in(4)) {
            neighbours_take(&world);
        }
    }
    buffer_deinit(&known.echo);
    FUZZ_CHECK(neighbours_stop(&world));
    return 0;
}
