/* SPDX-License-Identifier: MIT
 *
 * Large events between one node and members that the test plays, one of which lies: what is fetched is verified, another holder is asked, and
 * with judge_events nothing is told on before the application says so. With a store and without; only members that are able hear of them.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "core/store/entry.h"
#include "core/wire/frames.h"
#include "core/wire/message.h"
#include "core/wire/packet.h"
#include "core/wire/store_message.h"

#include <hearsay/hearsay.h>

#define NOON 1700000000000u

static struct hearsay_options options;
static struct hearsay_node *node;
static struct envelope envelope;
static struct buffer scratch[2];
static uint64_t now;
static uint32_t opened;       /* the newest stream that it opened … */
static unsigned dialled;      /* … to this member: 2, 3 … */
static unsigned delivered;    /* large events */
static uint64_t delivered_id;
static unsigned receipts;     /* that it sent */
static uint64_t batch;        /* that it wants on disk; 0 = none */
static unsigned announced[5]; /* to a member: packets with ids of items */
static unsigned of_store;     /* messages that only who holds the store may send */

static struct hearsay_address address_of(unsigned member)
{
    return (struct hearsay_address){.bytes = {10, 0, 0, (uint8_t)member}, .size = 4, .port = 7946};
}

static void hear_said(const struct hearsay_output *output)
{
    struct packet packet;
    struct store_message m;
    assert_int_equal(packet_open(&envelope, output->bytes, scratch, &packet), ENVELOPE_OK);
    for (unsigned i = 0; i < packet.count; i++) {
        if (packet.parts[i].data[0] == MESSAGE_STORE && store_message_decode(packet.parts[i], &m, NULL)) {
            struct reader sections = m.sections, body;
            enum store_message_section_type type;
            receipts += m.head.kind == STORE_MESSAGE_RECEIPT;
            of_store += m.head.kind < STORE_MESSAGE_FETCH;
            while (store_message_next_section(&sections, &type, &body)) {
                announced[output->address.bytes[3]] += type == STORE_MESSAGE_ITEMS;
            }
        }
    }
}

static void drain(void)
{
    struct hearsay_output output;
    while (hearsay_next_output(node, &output)) {
        if (output.type == HEARSAY_SEND_PACKET) {
            hear_said(&output);
        } else if (output.type == HEARSAY_PERSIST) {
            batch = output.persist.batch;
        } else if (output.type == HEARSAY_OPEN_STREAM) {
            opened = output.stream;
            dialled = output.address.bytes[3];
        } else if (output.type == HEARSAY_NOTIFY && output.event.type == HEARSAY_LARGE_EVENT) {
            delivered++;
            delivered_id = output.event.change;
            assert_string_equal(output.event.name, "release");
        }
    }
}

static void wait(uint64_t us)
{
    uint64_t until = now + us;
    for (uint64_t next; (next = hearsay_next_deadline(node)) <= until;) {
        now = next > now ? next : now;
        hearsay_tick(node, now);
        drain();
    }
    now = until;
}

static void say(unsigned member, struct hearsay_bytes message)
{
    struct hearsay_address from = address_of(member);
    struct buffer out;
    buffer_init(&out, &memory_system);
    assert_true(packet_seal(&envelope, &message, 1, false, scratch, &out));
    hearsay_receive_packet(node, now, &from, out.data, out.size);
    buffer_deinit(&out);
    drain();
}

static struct writer begin_message(uint8_t *bytes, size_t capacity, enum store_message_kind kind)
{
    struct writer w = writer_of(bytes, capacity);
    store_message_put_head(&w, &(struct store_message_head){.kind = kind, .hlc = (NOON + now / 1000) << 16, .wall_ms = NOON + now / 1000});
    return w;
}

static void announce_as(unsigned member, uint64_t id, enum store_message_kind kind)
{
    uint8_t bytes[64];
    struct writer w = begin_message(bytes, sizeof bytes, kind);
    store_message_put_numbers(&w, STORE_MESSAGE_ITEMS, &id, 1);
    say(member, writer_bytes(&w));
    wait(0);
}

static void announce(unsigned member, uint64_t id)
{
    announce_as(member, id, STORE_MESSAGE_ANNOUNCE);
}

/* The member pings and says what it can. */
static void show_abilities(unsigned member, uint32_t abilities)
{
    uint8_t bytes[256];
    char name[] = {'n', (char)('0' + member), 0};
    struct writer w = writer_of(bytes, sizeof bytes);
    message_encode(&w, &(struct message){.type = MESSAGE_PING, .ping = {.sequence = 1, .node = bytes_of_string("n1"), .source = address_of(member),
                   .source_node = bytes_of_string(name), .abilities = abilities}});
    say(member, writer_bytes(&w));
}

/* What the member that was dialled sends on that stream. */
static void upload(uint64_t id, struct hearsay_bytes event)
{
    uint8_t bytes[256];
    struct buffer out;
    struct writer w = begin_message(bytes, sizeof bytes, STORE_MESSAGE_ITEM);
    size_t begun = store_message_begin(&w, STORE_MESSAGE_BODY);
    writer_u64(&w, id);
    writer_u8(&w, 1);
    writer_put(&w, event.data, event.size);
    store_message_end(&w, begun);
    buffer_init(&out, &memory_system);
    assert_true(frames_seal(&envelope, writer_bytes(&w), &out));
    hearsay_receive_stream(node, now, opened, out.data, out.size);
    buffer_deinit(&out);
    drain();
}

static void connect(void)
{
    assert_int_not_equal(opened, 0);
    hearsay_stream_connected(node, now, opened);
    drain();
}

static bool judges, is_durable, has_no_store;

static int start(void **state)
{
    static const uint8_t versions[] = {1, 5, 2, 2, 5, 5};
    (void)state;
    hearsay_options_local(&options);
    options.name = "n1";
    options.advertise = address_of(1);
    options.compression = 0;
    options.probe_interval_ms = 0;
    options.store = !has_no_store;
    options.store_secret[0] = 3;
    options.judge_events = judges;
    options.store_durable = is_durable;
    now = 1000000;
    opened = dialled = delivered = receipts = of_store = 0;
    batch = 0;
    memset(announced, 0, sizeof announced);
    envelope = (struct envelope){.memory = &memory_system};
    buffer_init(&scratch[0], &memory_system);
    buffer_init(&scratch[1], &memory_system);
    node = hearsay_create(&options, now, NULL);
    assert_non_null(node);
    hearsay_set_wall_clock(node, now, NOON + now / 1000);
    for (unsigned i = 2; i <= 4; i++) {
        uint8_t bytes[256];
        char name[] = {'n', (char)('0' + i), 0};
        struct writer w = writer_of(bytes, sizeof bytes);
        message_encode(&w, &(struct message){.type = MESSAGE_ALIVE, .alive = {.incarnation = 1, .node = bytes_of_string(name),
                       .address = address_of(i), .versions = bytes_of(versions, sizeof versions)}});
        say(i, writer_bytes(&w));
        struct writer v = begin_message(bytes, sizeof bytes, STORE_MESSAGE_PUSH); /* it has the store */
        if (!has_no_store) {
            say(i, writer_bytes(&v));
        }
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    hearsay_destroy(node);
    buffer_deinit(&scratch[0]);
    buffer_deinit(&scratch[1]);
    return 0;
}

static const uint8_t truth[] = "\0\0\0\0\0\0\0\1\7releasepayload", lie[] = "\0\0\0\0\0\0\0\1\7releasepayl0ad";

static uint64_t id_of_truth(void)
{
    struct entry_keys keys;
    entry_keys_init(&keys, options.store_secret);
    return siphash_of(&keys.value, bytes_of(truth, sizeof truth - 1));
}

static void what_is_fetched_is_verified_and_another_holder_is_asked(void **state)
{
    (void)state;
    struct hearsay_counters counters;
    uint64_t id = id_of_truth();
    announce(2, id);
    assert_int_equal(dialled, 2);
    connect();
    upload(id, bytes_of(lie, sizeof lie - 1));
    counters = *hearsay_counters(node);
    assert_int_equal(counters.drop_item_bad, 1);
    assert_int_equal(delivered, 0);
    upload(id, bytes_of(truth, sizeof truth - 1)); /* nobody asked for it again */
    assert_int_equal(delivered, 0);
    opened = 0;
    announce(3, id);
    assert_int_equal(dialled, 3);
    connect();
    upload(id, bytes_of(truth, sizeof truth - 1));
    assert_int_equal(delivered, 1);
    assert_int_equal(delivered_id, id);
    opened = 0;
    announce(4, id); /* once is enough */
    assert_int_equal(opened, 0);
    wait(5000000);
    assert_true(announced[2] + announced[4] > 0);
    assert_int_equal(delivered, 1);
}

static unsigned announcements(void)
{
    return announced[2] + announced[3] + announced[4];
}

static void with_judge_events_nothing_is_told_on_before_its_judgement(void **state)
{
    uint64_t id = id_of_truth();
    for (int relay = 0; relay < 2; relay++) {
        tear_down(state);
        judges = true;
        start(state);
        announce(2, id);
        connect();
        upload(id, bytes_of(truth, sizeof truth - 1));
        assert_int_equal(delivered, 1);
        wait(3000000);
        assert_int_equal(announcements(), 0);
        assert_false(hearsay_judge_event(node, now, id + 1, true));
        assert_true(hearsay_judge_event(node, now, id, relay));
        drain();
        wait(3000000);
        assert_int_equal(announcements() > 0, relay);
        assert_false(relay && hearsay_judge_event(node, now, id, false)); /* it waits for none any more */
    }
    judges = false;
}

/* Who asks for copies is told of one only when it is on our disk. */
static void a_receipt_waits_for_the_disk(void **state)
{
    uint8_t bytes[128];
    is_durable = true;
    tear_down(state);
    start(state);
    struct writer w = begin_message(bytes, sizeof bytes, STORE_MESSAGE_PUSH);
    size_t begun = store_message_begin(&w, STORE_MESSAGE_ENTRIES);
    store_message_put_entry(&w, &(struct store_message_entry){.flags = STORE_MESSAGE_ENTRY_RECEIPT, .key = bytes_of_string("k"),
                                                .value = bytes_of_string("v"), .hlc = (NOON + now / 1000) << 16, .origin = 5});
    store_message_end(&w, begun);
    say(2, writer_bytes(&w));
    assert_int_not_equal(batch, 0);
    say(2, writer_bytes(&w)); /* it asks again: still not */
    assert_int_equal(receipts, 0);
    hearsay_persisted(node, now, batch, true);
    drain();
    assert_int_equal(receipts, 1);
    say(2, writer_bytes(&w));
    assert_int_equal(receipts, 2);
    is_durable = false;
}

static int start_without_store(void **state)
{
    has_no_store = true;
    int result = start(state);
    has_no_store = false;
    return result;
}

/* n2 fetches, n3 and n4 are Serf's. */
static void be_a_mixed_cluster(void)
{
    show_abilities(2, HEARSAY_WIRE_VERSION | HEARSAY_CAN_FETCH);
    show_abilities(3, 0);
    show_abilities(4, 0);
}

static void without_a_store_those_who_fetch_are_told_and_nobody_else(void **state)
{
    (void)state;
    be_a_mixed_cluster();
    assert_int_equal(hearsay_send_large_event(node, now, "release", "payload", 7), HEARSAY_OK);
    drain();
    wait(20000000);
    assert_int_equal(delivered, 1);
    assert_true(announced[2] > 2);
    assert_int_equal(announced[3] + announced[4], 0);
    assert_int_equal(of_store, 0);
    wait(100000000);
    unsigned before = announced[2];
    wait(100000000); /* in the end it is old */
    assert_int_equal(announced[2], before);
}

static void who_speaks_of_the_store_fetches_too(void **state)
{
    (void)state;
    show_abilities(4, 0); /* another program has taken its place */
    assert_int_equal(hearsay_send_large_event(node, now, "release", "payload", 7), HEARSAY_OK);
    drain();
    wait(20000000);
    assert_true(announced[2] > 2 && announced[3] > 2);
    assert_int_equal(announced[4], 0);
}

static void without_a_store_an_announcement_is_followed_and_told_on(void **state)
{
    (void)state;
    struct hearsay_counters counters;
    uint64_t id = id_of_truth();
    be_a_mixed_cluster();
    announce_as(3, id, STORE_MESSAGE_PUSH); /* a message of the store is none of ours */
    assert_int_equal(opened, 0);
    counters = *hearsay_counters(node);
    assert_int_equal(counters.drop_store_stranger, 1);
    announce(4, id);
    assert_int_equal(dialled, 4);
    show_abilities(4, HEARSAY_WIRE_VERSION | HEARSAY_CAN_FETCH); /* it is asked, since it may hold a store too */
    connect();
    upload(id, bytes_of(truth, sizeof truth - 1));
    assert_int_equal(delivered, 1);
    wait(20000000);
    assert_true(announced[2] > 0 && announced[4] > 0 && announced[3] == 0);
    assert_int_equal(of_store, 0);
}

static void who_is_learned_to_be_able_is_told_at_once(void **state)
{
    (void)state;
    assert_int_equal(hearsay_send_large_event(node, now, "release", "payload", 7), HEARSAY_OK);
    drain();
    wait(5000000);
    assert_int_equal(announcements(), 0);
    show_abilities(3, HEARSAY_WIRE_VERSION | HEARSAY_CAN_FETCH);
    assert_int_equal(announced[3], 1);
    show_abilities(3, HEARSAY_WIRE_VERSION | HEARSAY_CAN_FETCH);
    assert_int_equal(announced[3], 1);
}

static void what_three_had_wrong_is_given_up(void **state)
{
    (void)state;
    uint64_t id = id_of_truth();
    for (unsigned member = 2; member <= 4; member++) {
        for (int twice = 0; twice < 2; twice++) { /* the second time it is not asked */
            opened = 0;
            announce(member, id);
            assert_int_equal(opened != 0, twice == 0);
            if (twice == 0) {
                connect();
                upload(id, bytes_of(lie, sizeof lie - 1));
            }
        }
    }
    wait(1000000);
    opened = 0;
    announce(2, id);
    assert_int_equal(opened, 0);
    assert_int_equal(delivered, 0);
    assert_int_equal(hearsay_counters(node)->drop_item_bad, 3);
}

static void who_keeps_its_abilities_to_itself_tells_and_hears_nothing(void **state)
{
    tear_down(state);
    struct hearsay_options quiet;
    hearsay_options_local(&quiet);
    quiet.name = "n1";
    quiet.advertise = address_of(1);
    quiet.announce_abilities = 0;
    now = 1000000;
    node = hearsay_create(&quiet, now, NULL);
    assert_non_null(node);
    buffer_init(&scratch[0], &memory_system);
    buffer_init(&scratch[1], &memory_system);
    assert_int_equal(hearsay_send_large_event(node, now, "release", "payload", 7), HEARSAY_ERR_UNANNOUNCED);
    opened = 0;
    announce(2, id_of_truth());
    assert_int_equal(opened, 0);
    assert_int_equal(hearsay_counters(node)->drop_store_stranger, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_fetched_is_verified_and_another_holder_is_asked, start, tear_down),
        cmocka_unit_test_setup_teardown(with_judge_events_nothing_is_told_on_before_its_judgement, start, tear_down),
        cmocka_unit_test_setup_teardown(a_receipt_waits_for_the_disk, start, tear_down),
        cmocka_unit_test_setup_teardown(without_a_store_those_who_fetch_are_told_and_nobody_else, start_without_store, tear_down),
        cmocka_unit_test_setup_teardown(who_speaks_of_the_store_fetches_too, start, tear_down),
        cmocka_unit_test_setup_teardown(without_a_store_an_announcement_is_followed_and_told_on, start_without_store, tear_down),
        cmocka_unit_test_setup_teardown(who_is_learned_to_be_able_is_told_at_once, start_without_store, tear_down),
        cmocka_unit_test_setup_teardown(what_three_had_wrong_is_given_up, start_without_store, tear_down),
        cmocka_unit_test_setup_teardown(who_keeps_its_abilities_to_itself_tells_and_hears_nothing, start_without_store, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
