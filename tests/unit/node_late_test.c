/* SPDX-License-Identifier: MIT
 *
 * A node survives what a member sends after the node has forgotten it.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "neighbours.h"
#include "core/detector/early/connection_check.h"
#include "core/wire/message.h"
#include "core/wire/stream.h"
#include "core/wire/packet.h"

static struct neighbours play;
static uint32_t sequences[64], ping_count, closed;

static void note_pings(struct neighbours *n, const struct hearsay_output *output)
{
    struct packet packet;
    struct message m;
    closed = output->type == HEARSAY_CLOSE_STREAM ? output->stream : closed;
    if (output->type != HEARSAY_SEND_PACKET || packet_open(&n->envelope, output->bytes, n->scratch, &packet) != ENVELOPE_OK) {
        return;
    }
    for (unsigned i = 0; i < packet.count && ping_count < 64; i++) {
        if (message_decode(packet.parts[i], &m) && m.type == MESSAGE_PING) {
            sequences[ping_count++] = m.ping.sequence;
        }
    }
}

static void n2_says(const struct message *message)
{
    uint8_t bytes[256];
    struct writer w = writer_of(bytes, sizeof bytes);
    message_encode(&w, message);
    neighbour_says(&play, 2, writer_bytes(&w));
    neighbours_take(&play);
}

static void a_pruned_member_answers_old_pings(void **)
{
    struct hearsay_member member;
    neighbours_init(&play, note_pings);
    play.options.probe_interval_ms = 1000;
    neighbours_start(&play);
    neighbour_appears(&play, 2);
    neighbours_wait(&play, 120000000);
    assert_int_equal(hearsay_force_leave(play.node, play.now, "n2", true), HEARSAY_OK);
    neighbours_wait(&play, 60000000);
    assert_false(hearsay_find_member(play.node, "n2", &member));
    assert_true(ping_count > 0);
    for (uint32_t i = 0; i < ping_count; i++) {
        n2_says(&(struct message){.type = MESSAGE_ACK, .ack = {.sequence = sequences[i], .abilities = HEARSAY_WIRE_VERSION}});
    }
    assert_false(hearsay_find_member(play.node, "n2", &member));
    assert_true(neighbours_stop(&play));
}

static void a_held_connection_ends_with_its_pruned_member(void **)
{
    uint8_t bytes[256];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct buffer sealed = {.memory = &memory_system};
    struct hearsay_address from = neighbour_address(2);
    struct hearsay_bytes n2 = bytes_of_string("n2");
    neighbours_init(&play, note_pings);
    play.options.probe_interval_ms = 1000;
    neighbours_start(&play);
    neighbour_appears(&play, 2);
    assert_int_equal(hearsay_force_leave(play.node, play.now, "n2", false), HEARSAY_OK); /* so its goodbye counts at once */
    n2_says(&(struct message){.type = MESSAGE_DEAD, .accusation = {.incarnation = 9, .node = n2, .from = n2}});
    message_encode(&w, &(struct message){.type = MESSAGE_PING,
                                         .ping = {.source = from, .source_node = n2, .abilities = HEARSAY_WIRE_VERSION | WATCH_HOLDS}});
    assert_true(stream_seal(&play.envelope, false, writer_bytes(&w), &sealed));
    uint32_t held = hearsay_stream_accepted(play.node, play.now, &from);
    closed = 0;
    neighbour_writes(&play, held, buffer_bytes(&sealed));
    neighbours_take(&play);
    assert_int_not_equal(closed, held);
    assert_int_equal(hearsay_force_leave(play.node, play.now, "n2", true), HEARSAY_OK);
    neighbours_wait(&play, 60000000);
    assert_int_equal(closed, held);
    buffer_deinit(&sealed);
    assert_true(neighbours_stop(&play));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_pruned_member_answers_old_pings),
                                       cmocka_unit_test(a_held_connection_ends_with_its_pruned_member)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
