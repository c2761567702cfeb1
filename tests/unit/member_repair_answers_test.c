/* SPDX-License-Identifier: MIT
 *
 * The messages of repair, with the test as all other members: answers are bounded, and go only to addresses of the member list.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "neighbours.h"

#include "core/base/sketch.h"
#include "core/membership/recipient.h"
#include "core/wire/packet.h"
#include "core/wire/serf_message.h"

#define STRANGER 99

static struct neighbours play;
static unsigned packets_to[STRANGER + 1], closed, heard, resent;

/* Events of life 77 come again as they were, and say how old they are. */
static void check_resent_events(struct neighbours *n, struct hearsay_bytes datagram)
{
    struct packet packet;
    struct serf_message m;
    assert_int_equal(packet_open(&n->envelope, datagram, n->scratch, &packet), ENVELOPE_OK);
    for (unsigned i = 0; i < packet.count; i++) {
        struct hearsay_bytes part = packet.parts[i];
        if (part.data[0] == MESSAGE_USER && serf_message_decode(bytes_of(part.data + 1, part.size - 1), &m) && m.stamp.life == 77) {
            assert_true(bytes_equal(m.user_event.payload, bytes_of_string("release 7")));
            assert_int_equal(m.stamp.age_ms, 2000);
            resent++;
        }
    }
}

static void on_output(struct neighbours *n, const struct hearsay_output *output)
{
    if (output->type == HEARSAY_SEND_PACKET) {
        check_resent_events(n, output->bytes);
        packets_to[output->address.bytes[3]]++;
    }
    closed += output->type == HEARSAY_CLOSE_STREAM;
    heard += output->type == HEARSAY_NOTIFY && output->event.type == HEARSAY_USER_EVENT;
}

static int start(void **)
{
    neighbours_init(&play, on_output);
    neighbours_start(&play);
    neighbour_appears(&play, 2);
    neighbour_appears(&play, 3);
    neighbours_wait(&play, 5000000);
    return 0;
}

static int tear_down(void **)
{
    assert_true(neighbours_stop(&play));
    return 0;
}

static struct hearsay_bytes mark_of_n2(uint8_t room[RECIPIENT_BYTES_MAX])
{
    struct hearsay_address address = neighbour_address(2);
    return recipient_encode(bytes_of_string("n1"), bytes_of_string("n2"), &address, room);
}

/* A datagram that claims to be from n2. `behind` may be empty. */
static void say(unsigned source, enum repair_kind kind, struct hearsay_bytes body, struct hearsay_bytes behind)
{
    uint8_t mark[RECIPIENT_BYTES_MAX], message[100];
    struct writer w = writer_of(message, sizeof message);
    struct hearsay_address from = neighbour_address(source);
    struct buffer out = {.memory = &memory_system};
    repair_message_encode(&w, kind, body);
    struct hearsay_bytes parts[] = {mark_of_n2(mark), writer_bytes(&w), behind};
    assert_true(packet_seal(&play.envelope, parts, behind.size == 0 ? 2 : 3, false, play.scratch, &out));
    memset(packets_to, 0, sizeof packets_to);
    heard = 0;
    hearsay_receive_packet(play.node, play.now, &from, out.data, out.size);
    neighbours_take(&play);
    buffer_deinit(&out);
}

static void a_question_for_all_events_gets_a_bounded_answer_at_the_members_address(void **)
{
    static const char payload[400];
    uint8_t body[29];
    uint64_t life, ltime;
    for (int i = 0; i < 500; i++) {
        assert_int_equal(hearsay_send_event(play.node, play.now, "deploy", payload, sizeof payload, false), HEARSAY_OK);
    }
    neighbours_wait(&play, 30000000);
    assert_int_equal(hearsay_last_event(play.node, &life, &ltime), 500);
    struct writer w = writer_of(body, sizeof body);
    repair_message_encode_ask(&w, &(struct repair_ask){.life = life, .horizon_ms = UINT32_MAX, .count = 1, .ranges = {{1, UINT64_MAX}}});
    say(2, REPAIR_ASK, writer_bytes(&w), bytes_of(NULL, 0));
    assert_in_range(packets_to[2], 8, 18);
    say(STRANGER, REPAIR_ASK, writer_bytes(&w), bytes_of(NULL, 0));
    assert_int_equal(packets_to[STRANGER], 0);
}

static void a_wanted_fact_is_sent_if_the_node_has_it(void **)
{
    uint8_t fact[8];
    uint64_t life, ltime;
    assert_int_equal(hearsay_send_event(play.node, play.now, "deploy", NULL, 0, false), HEARSAY_OK);
    neighbours_wait(&play, 30000000);
    uint64_t last = hearsay_last_event(play.node, &life, &ltime);
    for (uint64_t end = last; end <= last + 1; end++) {
        bytes_put_u64(fact, sketch_fact(bytes_mix(life, end)));
        say(2, REPAIR_WANT, bytes_of(fact, sizeof fact), bytes_of(NULL, 0));
        assert_int_equal(packets_to[2], end == last + 1);
    }
}

static void an_event_that_was_asked_for_is_not_passed_on(void **)
{
    for (uint64_t number = 1; number <= 2; number++) {
        uint8_t event[100];
        struct writer w = writer_of(event, sizeof event);
        writer_u8(&w, MESSAGE_USER);
        serf_message_encode(
            &w, &(struct serf_message){.type = SERF_USER_EVENT, .user_event = {.ltime = number, .name = bytes_of_string("deploy")}});
        serf_stamp_encode(&w, &(struct serf_stamp){.life = 7, .number = number, .sender = bytes_of_string("n2")});
        say(2, number == 1 ? REPAIR_FACTS : REPAIR_POSITIONS, bytes_of(NULL, 0), writer_bytes(&w));
        assert_int_equal(heard, 1);
        assert_int_equal(packets_to[3] > 0, number == 2);
    }
}

static void events_are_sent_again_unharmed_although_their_sender_changed_its_name(void **)
{
    static const char *const names[] = {"ip-10-0-12-34.internal", "web", "ip-10-0-12-34.eu-central-1.internal"};
    uint8_t bytes[200];
    for (uint64_t number = 1; number <= 3; number++) {
        struct writer w = writer_of(bytes, sizeof bytes);
        struct serf_user_event event = {.ltime = number, .name = bytes_of_string("deploy"), .payload = bytes_of_string("release 7")};
        writer_u8(&w, MESSAGE_USER);
        serf_message_encode(&w, &(struct serf_message){.type = SERF_USER_EVENT, .user_event = event});
        serf_stamp_encode(&w, &(struct serf_stamp){.life = 77, .number = number, .sender = bytes_of_string(names[number - 1])});
        say(2, REPAIR_FACTS, bytes_of(NULL, 0), writer_bytes(&w));
    }
    neighbours_wait(&play, 2000000);
    struct writer w = writer_of(bytes, sizeof bytes);
    repair_message_encode_ask(&w, &(struct repair_ask){.life = 77, .horizon_ms = UINT32_MAX, .count = 1, .ranges = {{1, 4}}});
    say(2, REPAIR_ASK, writer_bytes(&w), bytes_of(NULL, 0));
    assert_int_equal(resent, 3);
}

static void a_member_that_introduces_itself_may_call_from_another_address(void **)
{
    for (int is_introduced = 0; is_introduced <= 1; is_introduced++) {
        uint8_t frame[1 + RECIPIENT_BYTES_MAX] = {MESSAGE_INTRODUCTION}, hello[64];
        struct hearsay_address from = neighbour_address(STRANGER);
        uint32_t stream = hearsay_stream_accepted(play.node, play.now, &from);
        if (is_introduced) {
            neighbour_writes_frame(&play, stream, bytes_of(frame, 1 + mark_of_n2(frame + 1).size));
        }
        struct writer w = neighbours_begin(&play, hello, sizeof hello, STORE_MESSAGE_HELLO);
        size_t begun = store_message_begin(&w, STORE_MESSAGE_NAME);
        writer_put(&w, "n2", 2);
        store_message_end(&w, begun);
        closed = 0;
        neighbour_writes_frame(&play, stream, writer_bytes(&w));
        neighbours_take(&play);
        assert_int_equal(closed, !is_introduced);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_question_for_all_events_gets_a_bounded_answer_at_the_members_address, start, tear_down),
        cmocka_unit_test_setup_teardown(a_wanted_fact_is_sent_if_the_node_has_it, start, tear_down),
        cmocka_unit_test_setup_teardown(an_event_that_was_asked_for_is_not_passed_on, start, tear_down),
        cmocka_unit_test_setup_teardown(events_are_sent_again_unharmed_although_their_sender_changed_its_name, start, tear_down),
        cmocka_unit_test_setup_teardown(a_member_that_introduces_itself_may_call_from_another_address, start, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
