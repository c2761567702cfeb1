/* SPDX-License-Identifier: MIT
 *
 * A node must not be a weapon: where its answers to datagrams go, and how many there are. Attack: memberlist acks to whatever address stands
 * in the ping, up to 255 times per datagram.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "core/wire/message.h"
#include "core/wire/packet.h"
#include "core/wire/serf_message.h"
#include <hearsay/hearsay.h>

#include <stdio.h>
#include <string.h>

static struct hearsay_address place(uint8_t last)
{
    return (struct hearsay_address){.bytes = {127, 0, 0, last}, .size = 4, .port = 7946};
}

static int setup(void **state)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    options.name = "me";
    options.advertise = place(1);
    options.seed = 1;
    *state = hearsay_create(&options, 1000000, NULL);
    return *state == NULL;
}

static int teardown(void **state)
{
    hearsay_destroy(*state);
    return 0;
}

static void receive(struct hearsay_node *node, const struct hearsay_address *from, const struct message *m, unsigned times)
{
    uint8_t one[512];
    struct hearsay_bytes parts[PACKET_PARTS_MAX];
    struct buffer buffers[3]; /* the packet, and two for scratch */
    struct writer w = writer_of(one, sizeof one);
    message_encode(&w, m);
    for (unsigned i = 0; i < times; i++) {
        parts[i] = writer_bytes(&w);
    }
    for (unsigned i = 0; i < 3; i++) {
        buffer_init(&buffers[i], &memory_system);
    }
    assert_true(packet_seal(&(struct envelope){.memory = &memory_system}, parts, times, false, buffers + 1, buffers));
    hearsay_receive_packet(node, 1000000, from, buffers[0].data, buffers[0].size);
    for (unsigned i = 0; i < 3; i++) {
        buffer_deinit(&buffers[i]);
    }
}

/* Datagrams that leave for this place; all others are counted in *elsewhere. */
static unsigned count_to(struct hearsay_node *node, const struct hearsay_address *to, unsigned *elsewhere)
{
    struct hearsay_output output;
    unsigned count = 0;
    *elsewhere = 0;
    while (hearsay_next_output(node, &output)) {
        if (output.type == HEARSAY_SEND_PACKET) {
            bool is_there = output.address.port == to->port && memcmp(output.address.bytes, to->bytes, 4) == 0;
            count += is_there;
            *elsewhere += !is_there;
        }
    }
    return count;
}

static struct message ping_for(const char *source_node, struct hearsay_address source)
{
    return (struct message){.type = MESSAGE_PING, .ping = {.node = bytes_of_string("me"), .sequence = 7, .source = source,
                                                           .source_node = bytes_of_string(source_node)}};
}

static void an_ack_never_goes_to_an_unknown_address_in_the_ping(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address attacker = place(66), victim = place(99);
    unsigned elsewhere;
    struct message ping = ping_for("nobody", victim);
    receive(node, &attacker, &ping, 1);
    assert_int_equal(count_to(node, &attacker, &elsewhere), 1);
    assert_int_equal(elsewhere, 0);
}

static void a_relay_answers_the_asker_and_no_third(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address attacker = place(66), victim = place(99), target = place(50);
    unsigned elsewhere;
    struct message m = {.type = MESSAGE_INDIRECT_PING, .indirect_ping = {.sequence = 9, .target = target, .node = bytes_of_string("t"),
                                                                         .nack = true, .source = victim,
                                                                         .source_node = bytes_of_string("nobody")}};
    receive(node, &attacker, &m, 1);
    assert_int_equal(count_to(node, &target, &elsewhere), 1);
    assert_int_equal(elsewhere, 0);
    while (hearsay_next_deadline(node) < 1700000) {
        hearsay_tick(node, hearsay_next_deadline(node));
    }
    assert_int_equal(count_to(node, &attacker, &elsewhere), 1); /* the nack */
    assert_int_equal(elsewhere, 0);
}

/* The sequence of the first ping on its way to this place. */
static uint32_t pinged_with(struct hearsay_node *node, const struct hearsay_address *to)
{
    struct envelope envelope = {0};
    struct buffer scratch[2];
    struct hearsay_output output;
    struct packet packet;
    struct message ping = {.type = MESSAGE_PING};
    buffer_init(&scratch[0], &memory_system);
    buffer_init(&scratch[1], &memory_system);
    while (hearsay_next_output(node, &output)) {
        if (output.type == HEARSAY_SEND_PACKET && memcmp(output.address.bytes, to->bytes, 4) == 0) {
            assert_int_equal(packet_open(&envelope, output.bytes, scratch, &packet), ENVELOPE_OK);
            assert_true(message_decode(packet.parts[0], &ping));
        }
    }
    buffer_deinit(&scratch[0]);
    buffer_deinit(&scratch[1]);
    return ping.ping.sequence;
}

static void an_answer_to_who_had_our_address_before_is_none_to_us(void **state)
{
    struct hearsay_node *before = *state;
    struct hearsay_options options;
    struct hearsay_address asker = place(66), target = place(50);
    unsigned elsewhere;
    struct message request = {.type = MESSAGE_INDIRECT_PING, .indirect_ping = {.sequence = 9, .target = target, .node = bytes_of_string("t")}};
    hearsay_options_lan(&options);
    options.name = "heir";
    options.advertise = place(1);
    options.seed = 2;
    struct hearsay_node *heir = hearsay_create(&options, 1000000, NULL);
    receive(before, &asker, &request, 1);
    receive(heir, &asker, &request, 1);
    struct message late = {.type = MESSAGE_ACK, .ack.sequence = pinged_with(before, &target)};
    struct message ack = {.type = MESSAGE_ACK, .ack.sequence = pinged_with(heir, &target)};
    receive(heir, &target, &late, 1);
    assert_int_equal(count_to(heir, &asker, &elsewhere), 0);
    receive(heir, &target, &ack, 1);
    assert_int_equal(count_to(heir, &asker, &elsewhere), 1);
    hearsay_destroy(heir);
}

static void a_known_member_may_ask_for_its_own_address(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address member = place(2), behind = place(77);
    unsigned elsewhere;
    struct message alive = {.type = MESSAGE_ALIVE, .alive = {.incarnation = 1, .node = bytes_of_string("n2"), .address = member,
                                                             .versions = bytes_of((const uint8_t[6]){1, 5, 2, 2, 5, 5}, 6)}};
    receive(node, &member, &alive, 1);
    (void)count_to(node, &member, &elsewhere);
    struct message ping = ping_for("n2", member);
    receive(node, &behind, &ping, 1);
    assert_int_equal(count_to(node, &member, &elsewhere), 2); /* the ack, and a ping that finds out where the member speaks from */
    assert_int_equal(elsewhere, 0);
}

static size_t size_of_ack(struct hearsay_node *node, uint32_t abilities)
{
    struct hearsay_address from = place(9);
    struct hearsay_output output;
    size_t size = 0;
    receive(node, &from, &(struct message){.type = MESSAGE_PING, .ping = {.sequence = 1, .abilities = abilities}}, 1);
    while (hearsay_next_output(node, &output)) {
        size += output.type == HEARSAY_SEND_PACKET ? output.bytes.size : 0;
    }
    return size;
}

/* A rumour is sent only a few times, and doctor passes none on. */
static void the_pings_of_doctor_use_up_no_rumours(void **state)
{
    size_t bare = size_of_ack(*state, HEARSAY_WIRE_VERSION | HEARSAY_ASKS_CLOCK);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(size_of_ack(*state, HEARSAY_WIRE_VERSION | HEARSAY_ASKS_CLOCK), bare);
    }
    assert_true(size_of_ack(*state, HEARSAY_WIRE_VERSION) > bare); /* the node's own greeting is still there */
}

static void a_datagram_gets_eight_acks_at_most(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address attacker = place(66);
    unsigned elsewhere;
    struct message ping = ping_for("", (struct hearsay_address){.size = 0});
    receive(node, &attacker, &ping, 100);
    assert_int_equal(count_to(node, &attacker, &elsewhere), 8);
    assert_int_equal(hearsay_counters(node)->drop_ack_limit, 92);
}

static void who_left_and_pings_is_told_so(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address member = place(2);
    unsigned elsewhere;
    struct message alive = {.type = MESSAGE_ALIVE, .alive = {.incarnation = 1, .node = bytes_of_string("n2"), .address = member,
                                                             .versions = bytes_of((const uint8_t[6]){1, 5, 2, 2, 5, 5}, 6)}};
    struct message goodbye = {.type = MESSAGE_DEAD, .accusation = {.incarnation = 1, .node = alive.alive.node, .from = alive.alive.node}};
    struct message ping = ping_for("n2", member);
    receive(node, &member, &alive, 1);
    receive(node, &member, &ping, 1);
    assert_int_equal(count_to(node, &member, &elsewhere), 1);
    receive(node, &member, &goodbye, 1);
    while (hearsay_next_deadline(node) < 1500000) { /* nobody denies it */
        hearsay_tick(node, hearsay_next_deadline(node));
    }
    (void)count_to(node, &member, &elsewhere);
    receive(node, &member, &ping, 1);
    assert_int_equal(count_to(node, &member, &elsewhere), 2); /* the ack, and what we hold it for */
}

static void who_is_shown_as_leaving_and_pings_is_told_so(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address member = place(2);
    unsigned elsewhere;
    uint8_t body[64];
    struct message alive = {.type = MESSAGE_ALIVE, .alive = {.incarnation = 1, .node = bytes_of_string("n2"), .address = member,
                                                             .versions = bytes_of((const uint8_t[6]){1, 5, 2, 2, 5, 5}, 6)}};
    struct writer w = writer_of(body, sizeof body);
    struct serf_message intent = {.type = SERF_LEAVE, .intent = {.ltime = 8, .node = bytes_of_string("n2")}};
    serf_message_encode(&w, &intent);
    struct message leave = {.type = MESSAGE_USER, .user = writer_bytes(&w)}, ping = ping_for("n2", member);
    receive(node, &member, &alive, 1);
    receive(node, &member, &ping, 1);
    assert_int_equal(count_to(node, &member, &elsewhere), 1);
    receive(node, &member, &leave, 1);
    (void)count_to(node, &member, &elsewhere);
    receive(node, &member, &ping, 1);
    assert_int_equal(count_to(node, &member, &elsewhere), 2); /* the ack, and the intent that we know of */
}

/* Two nodes that cannot agree would otherwise correct each other as fast as the network allows. */
static void a_member_that_insists_is_corrected_only_a_few_times(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address member = place(2);
    struct message ping = ping_for("n2", member);
    who_is_shown_as_leaving_and_pings_is_told_so(state);

    unsigned corrections = 0, elsewhere;
    for (unsigned i = 0; i < 100; i++) {
        receive(node, &member, &ping, 1);
        corrections += count_to(node, &member, &elsewhere) - 1; /* each ping gets its ack */
    }
    assert_in_range(corrections, 1, 10);
}

static void ask(struct hearsay_node *node, uint32_t id, const char *asker, struct hearsay_address answer_to)
{
    static const uint8_t names_me[] = {0x91, 0xa5, SERF_FILTER_NAMES, 0x91, 0xa2, 'm', 'e'};
    uint8_t body[256];
    struct writer w = writer_of(body, sizeof body);
    struct serf_message query = {.type = SERF_QUERY, .query = {.ltime = 5, .id = id, .address = answer_to, .flags = SERF_QUERY_ACK,
                                                               .source_node = bytes_of_string(asker), .filters = bytes_of(names_me, sizeof names_me),
                                                               .timeout_ns = 1000000000, .name = bytes_of_string("q")}};
    serf_message_encode(&w, &query);
    struct message m = {.type = MESSAGE_USER, .user = writer_bytes(&w)};
    struct hearsay_address from = place(66);
    receive(node, &from, &m, 1);
}

static void a_query_is_acknowledged_to_members_only(void **state)
{
    struct hearsay_node *node = *state;
    struct hearsay_address member = place(2), victim = place(99);
    unsigned elsewhere;
    struct message alive = {.type = MESSAGE_ALIVE, .alive = {.incarnation = 1, .node = bytes_of_string("n2"), .address = member,
                                                             .versions = bytes_of((const uint8_t[6]){1, 5, 2, 2, 5, 5}, 6)}};
    receive(node, &member, &alive, 1);
    (void)count_to(node, &member, &elsewhere);
    ask(node, 1, "n2", victim);
    assert_int_equal(count_to(node, &victim, &elsewhere), 0);
    ask(node, 2, "stranger", victim);
    assert_int_equal(count_to(node, &victim, &elsewhere), 0);
    assert_int_equal(hearsay_counters(node)->drop_address, 2);
    ask(node, 3, "n2", member);
    assert_int_equal(count_to(node, &member, &elsewhere), 1);
    ask(node, 3, "n2", member); /* heard again */
    assert_int_equal(count_to(node, &member, &elsewhere), 0);
}

/* ---- streams: strangers may not take the last places ---------------------------------------------------------------------- */

static void live_until(struct hearsay_node *node, uint64_t end)
{
    while (hearsay_next_deadline(node) <= end) {
        hearsay_tick(node, hearsay_next_deadline(node));
    }
}

static void the_last_places_are_kept_for_members(void **state)
{
    struct hearsay_options options;
    struct hearsay_address member = place(2);
    unsigned elsewhere, taken = 0;
    (void)state;
    hearsay_options_lan(&options);
    options.name = "me";
    options.advertise = place(1);
    options.push_pulls_max = 16;
    struct hearsay_node *node = hearsay_create(&options, 1000000, NULL);
    struct message alive = {.type = MESSAGE_ALIVE, .alive = {.incarnation = 1, .node = bytes_of_string("n2"), .address = member,
                                                             .versions = bytes_of((const uint8_t[6]){1, 5, 2, 2, 5, 5}, 6)}};
    receive(node, &member, &alive, 1);
    (void)count_to(node, &member, &elsewhere);
    for (uint8_t i = 0; i < 40; i++) {
        struct hearsay_address stranger = place((uint8_t)(100 + i));
        taken += hearsay_stream_accepted(node, 1000000, &stranger) != 0;
    }
    assert_int_equal(taken, 14);
    member.port = 40000; /* streams come from any port */
    assert_true(hearsay_stream_accepted(node, 1000000, &member) != 0);
    assert_true(hearsay_stream_accepted(node, 1000000, &member) != 0);
    assert_true(hearsay_stream_accepted(node, 1000000, &member) == 0);
    assert_int_equal(hearsay_counters(node)->drop_stream_limit, 27);
    struct hearsay_address stranger = place(99); /* a second later the strangers had time to ask, and make room one by one */
    live_until(node, 1999999);
    assert_true(hearsay_stream_accepted(node, 1999999, &stranger) == 0);
    for (uint8_t i = 0; i < 14; i++) {
        assert_true(hearsay_stream_accepted(node, 2000000, &stranger) != 0);
    }
    assert_true(hearsay_stream_accepted(node, 2000000, &stranger) == 0);
    assert_int_equal(hearsay_counters(node)->drop_stream_limit, 27 + 1 + 14 + 1);
    uint64_t end = 2000000 + (uint64_t)options.stream_timeout_ms * 1000;
    live_until(node, end); /* whoever is silent loses its place */
    assert_true(hearsay_stream_accepted(node, end, &stranger) != 0);
    hearsay_destroy(node);
}

/* ---- a key means: no plaintext --------------------------------------------------------------------------------------------- */

static void seal(void *context, struct hearsay_bytes key, const uint8_t nonce[12], struct hearsay_bytes aad, struct hearsay_bytes plain,
                 uint8_t *out)
{
    (void)context, (void)key, (void)nonce, (void)aad;
    for (size_t i = 0; i < plain.size + 16; i++) {
        out[i] = 0xaa;
    }
}

static bool opens_nothing(void *context, struct hearsay_bytes key, const uint8_t nonce[12], struct hearsay_bytes aad,
                          struct hearsay_bytes sealed, uint8_t *out)
{
    (void)context, (void)key, (void)nonce, (void)aad, (void)sealed, (void)out;
    return false;
}

static void nonce(void *context, uint8_t out[12])
{
    (void)context;
    memset(out, 0, 12);
}

/* One ping, with our label in front if there is one: as datagram and as stream, for every kind of key. */
static void refuse_plaintext(uint8_t key_size, uint32_t version, const char *label)
{
    struct hearsay_options options;
    struct hearsay_output output;
    uint8_t bytes[300];
    struct hearsay_address from = place(2);
    hearsay_options_lan(&options);
    options.name = "me";
    options.advertise = place(1);
    options.label = label;
    options.key_count = 1;
    options.keys[0].size = key_size;
    options.encryption_version = version;
    options.cipher = (struct hearsay_cipher){.seal = seal, .open = opens_nothing, .nonce = nonce};
    struct hearsay_node *node = hearsay_create(&options, 1000000, NULL);
    assert_non_null(node);
    while (hearsay_next_output(node, &output)) {
    }
    struct writer w = writer_of(bytes, sizeof bytes);
    if (label != NULL) {
        writer_u8(&w, MESSAGE_LABEL);
        writer_u8(&w, (uint8_t)strlen(label));
        writer_put(&w, label, strlen(label));
    }
    struct message ping = ping_for("n2", from);
    message_encode(&w, &ping);
    hearsay_receive_packet(node, 1000000, &from, bytes, w.size);
    assert_int_equal(hearsay_counters(node)->drop_plaintext, 1);
    while (hearsay_next_output(node, &output)) { /* the host hears of it, the sender does not */
        assert_true(output.type == HEARSAY_NOTIFY && output.event.type == HEARSAY_REFUSED);
    }
    uint32_t stream = hearsay_stream_accepted(node, 1000000, &from);
    hearsay_receive_stream(node, 1000000, stream, bytes, w.size);
    assert_int_equal(hearsay_counters(node)->drop_plaintext, 2);
    while (hearsay_next_output(node, &output)) { /* an error at most, and that is encrypted */
        assert_true(output.type == HEARSAY_CLOSE_STREAM || output.type == HEARSAY_NOTIFY ||
                    (output.type == HEARSAY_SEND_STREAM && memmem(output.bytes.data, output.bytes.size, "Error", 5) == NULL));
    }
    hearsay_destroy(node);
}

static void a_key_of_any_kind_means_no_plaintext(void **state)
{
    (void)state;
    for (uint8_t size = 16; size <= 32; size += 8) {
        for (uint32_t version = 0; version <= 1; version++) {
            refuse_plaintext(size, version, NULL);
            refuse_plaintext(size, version, "blue");
        }
    }
}

/* A newcomer asks for the list; what it gets is a hash here. */
static uint64_t ask_for_list(struct hearsay_node *node, uint64_t now, const char *name, uint8_t last)
{
    uint8_t bytes[256];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct hearsay_address from = place(last);
    struct hearsay_output output;
    struct message_alive self = {.incarnation = 1, .node = bytes_of_string(name), .address = from, .versions = bytes_of("\1\5\2\2\5\4", 6)};
    uint64_t answer = 0;
    message_encode_push_pull_header(&w, &(struct message_push_pull_header){.nodes = 1, .is_join = true});
    message_encode_push_pull_entry(&w, &self, MESSAGE_STATE_ALIVE);
    uint32_t stream = hearsay_stream_accepted(node, now, &from);
    assert_int_not_equal(stream, 0);
    hearsay_receive_stream(node, now, stream, bytes, w.size);
    while (hearsay_next_output(node, &output)) {
        answer = output.type == HEARSAY_SEND_STREAM && output.stream == stream ? bytes_hash(output.bytes, 1) : answer;
    }
    assert_int_not_equal(answer, 0);
    return answer;
}

/* To make and pack a list for each would take most of the time of the member through which a thousand join. */
static void who_join_a_large_cluster_at_once_get_the_same_list(void **state)
{
    struct hearsay_node *node = *state;
    char name[8];
    uint64_t first = 0;
    for (uint8_t i = 0; i < 32; i++) {
        (void)snprintf(name, sizeof name, "m%u", i);
        uint64_t got = ask_for_list(node, 1000000, name, (uint8_t)(100 + i));
        assert_int_not_equal(got, first); /* a small cluster changes with each */
        first = got;
    }
    first = ask_for_list(node, 1050000, "n1", 201);
    assert_int_equal(ask_for_list(node, 1090000, "n2", 202), first);
    assert_int_equal(hearsay_send_event(node, 1091000, "deploy", NULL, 0, false), HEARSAY_OK);
    uint64_t next = ask_for_list(node, 1092000, "n3", 203);
    assert_int_not_equal(next, first); /* nobody else may tell them of the event */
    assert_int_not_equal(ask_for_list(node, 1200000, "n4", 204), next);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_ack_never_goes_to_an_unknown_address_in_the_ping, setup, teardown),
        cmocka_unit_test_setup_teardown(a_relay_answers_the_asker_and_no_third, setup, teardown),
        cmocka_unit_test_setup_teardown(an_answer_to_who_had_our_address_before_is_none_to_us, setup, teardown),
        cmocka_unit_test_setup_teardown(a_known_member_may_ask_for_its_own_address, setup, teardown),
        cmocka_unit_test_setup_teardown(who_left_and_pings_is_told_so, setup, teardown),
        cmocka_unit_test_setup_teardown(who_is_shown_as_leaving_and_pings_is_told_so, setup, teardown),
        cmocka_unit_test_setup_teardown(a_member_that_insists_is_corrected_only_a_few_times, setup, teardown),
        cmocka_unit_test_setup_teardown(a_query_is_acknowledged_to_members_only, setup, teardown),
        cmocka_unit_test_setup_teardown(the_pings_of_doctor_use_up_no_rumours, setup, teardown),
        cmocka_unit_test_setup_teardown(a_datagram_gets_eight_acks_at_most, setup, teardown),
        cmocka_unit_test(the_last_places_are_kept_for_members),
        cmocka_unit_test(a_key_of_any_kind_means_no_plaintext),
        cmocka_unit_test_setup_teardown(who_join_a_large_cluster_at_once_get_the_same_list, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
