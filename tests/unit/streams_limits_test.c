/* SPDX-License-Identifier: MIT
 *
 * A small input causes a bounded output, long answers continue later, and all streams together hold a bounded amount of memory.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "neighbours.h"
#include "core/store/entry.h"
#include "core/wire/frames.h"
#include "core/wire/message.h"
#include "core/wire/serf_message.h"

#include <stdio.h>

#define MIB ((size_t)1 << 20)

static struct neighbours play;
static uint8_t room[5 * MIB], zeros[4 * MIB];
static uint32_t stream;
static struct outputs {
    size_t datagrams, bytes, closes, messages;
} seen;

static void on_output(struct neighbours *, const struct hearsay_output *output)
{
    seen.datagrams += output->type == HEARSAY_SEND_PACKET;
    seen.bytes += output->type == HEARSAY_SEND_STREAM ? output->bytes.size : 0;
    seen.closes += output->type == HEARSAY_CLOSE_STREAM;
    seen.messages += output->type == HEARSAY_NOTIFY && output->event.type == HEARSAY_MESSAGE;
}

static void put(const char *key, size_t size)
{
    uint32_t ticket;
    assert_int_equal(hearsay_put(play.node, play.now, bytes_of_string(key), bytes_of(zeros, size), 0, 1, &ticket), HEARSAY_OK);
}

static int start(void **)
{
    char key[16];
    neighbours_init(&play, on_output);
    play.options.personality = HEARSAY_MEMBERLIST;
    neighbours_start(&play);
    put("large", MIB);
    for (unsigned i = 0; i < 250; i++) {
        snprintf(key, sizeof key, "k%u", i);
        put(key, i < 200 ? 1000 : 60000);
    }
    neighbours_wait(&play, 40000000);
    neighbour_appears(&play, 2);
    stream = neighbour_calls(&play, 2);
    neighbours_take(&play);
    seen = (struct outputs){0};
    return 0;
}

static int tear_down(void **)
{
    return neighbours_stop(&play) ? 0 : -1;
}

static struct writer begin(enum store_message_kind kind)
{
    struct writer w = neighbours_begin(&play, room, sizeof room, kind);
    store_message_put_session(&w, &(struct store_message_session){.sequence = 1, .epoch = 1, .salt = 1});
    return w;
}

static struct hearsay_bytes wanting(enum store_message_kind kind, const char *key, unsigned times)
{
    struct entry_keys keys;
    entry_keys_init(&keys, play.options.store_secret);
    uint64_t place = entry_place(&keys, bytes_of_string(key));
    struct writer w = begin(kind);
    while (times-- > 0) {
        store_message_put_numbers(&w, STORE_MESSAGE_WANTED_KEYS, &place, 1);
    }
    return writer_bytes(&w);
}

static struct hearsay_bytes lacking_all(unsigned times)
{
    struct writer w = begin(STORE_MESSAGE_ASK);
    while (times-- > 0) {
        size_t begun = store_message_begin(&w, STORE_MESSAGE_PRINTS);
        writer_u8(&w, 0);
        store_message_put_prints(&w, &(uint32_t){0}, 0, NULL, 0);
        store_message_end(&w, begun);
    }
    return writer_bytes(&w);
}

static void expect_bounded_frames(struct hearsay_bytes message)
{
    seen.bytes = 0;
    neighbour_writes_frame(&play, stream, message);
    neighbours_take(&play);
    assert_in_range(seen.bytes, MIB / 4, MIB + MIB / 8);
}

static void expect_bounded_datagrams(struct hearsay_bytes message)
{
    seen.datagrams = 0;
    neighbour_says(&play, 2, message);
    neighbours_take(&play);
    assert_in_range(seen.datagrams, 1, 20);
}

static void the_answer_to_a_frame_is_bounded(void **)
{
    expect_bounded_frames(wanting(STORE_MESSAGE_FETCH, "large", 100));
    expect_bounded_frames(wanting(STORE_MESSAGE_ASK, "k200", 1000));
    expect_bounded_frames(lacking_all(2000));
    struct writer w = begin(STORE_MESSAGE_ASK);
    store_message_put_range(&w, &(struct store_message_range){0, UINT64_MAX, UINT32_MAX});
    expect_bounded_frames(writer_bytes(&w));
}

static void the_answer_to_a_datagram_is_bounded(void **)
{
    expect_bounded_datagrams(wanting(STORE_MESSAGE_ASK, "k1", 130));
    assert_int_equal(hearsay_counters(play.node)->drop_answer_limit, 0);
    expect_bounded_datagrams(lacking_all(270));
    assert_int_not_equal(hearsay_counters(play.node)->drop_answer_limit, 0);
}

static void fetch_five_times(void)
{
    for (unsigned i = 0; i < 5; i++) {
        neighbour_writes_frame(&play, stream, wanting(STORE_MESSAGE_FETCH, "large", 1));
    }
    neighbours_take(&play);
    assert_int_equal(seen.bytes / MIB, 1);
}

static void requests_wait_until_the_host_has_sent(void **)
{
    fetch_five_times();
    hearsay_stream_unsent(play.node, play.now, stream, seen.bytes);
    neighbours_wait(&play, 1000000);
    assert_int_equal(seen.bytes / MIB, 1);
    hearsay_stream_unsent(play.node, play.now, stream, 0);
    neighbours_wait(&play, 1000);
    assert_int_equal(seen.bytes / MIB, 5);
}

static void a_host_that_never_reports_gets_all_answers(void **)
{
    fetch_five_times();
    neighbours_wait(&play, 1000);
    assert_int_equal(seen.bytes / MIB, 5);
}

static struct hearsay_bytes long_message(void)
{
    struct writer w = writer_of(room, sizeof room);
    message_encode_user_stream(&w, bytes_of(zeros, sizeof zeros));
    return writer_bytes(&w);
}

static void send_on_new_stream(struct hearsay_bytes bytes)
{
    struct hearsay_address from = neighbour_address(9);
    neighbour_writes(&play, hearsay_stream_accepted(play.node, play.now, &from), bytes);
    neighbours_take(&play);
}

static void unfinished_messages_share_one_budget(void **)
{
    struct hearsay_bytes unfinished = bytes_of(long_message().data, 4 * MIB);
    for (unsigned i = 0; i < 30; i++) {
        send_on_new_stream(unfinished);
    }
    assert_int_equal(seen.closes, 30 - 16);
    assert_in_range(play.counting.bytes_most, 0, 80 * MIB);
    expect_bounded_frames(wanting(STORE_MESSAGE_FETCH, "large", 1));
}

static void a_message_may_compress_at_any_ratio(void **)
{
    struct buffer packed = {.memory = &memory_system};
    assert_true(envelope_compress(long_message(), &packed));
    assert_in_range(packed.size, 1, sizeof zeros / 900);
    send_on_new_stream(buffer_bytes(&packed));
    assert_int_equal(seen.messages, 1);
    buffer_deinit(&packed);
}

static void a_label_that_fills_the_packet_leaves_answers_bounded(void **)
{
    char label[256] = {0};
    memset(label, 'x', sizeof label - 1);
    neighbours_init(&play, on_output);
    play.options.label = label;
    play.options.packet_bytes_max = 256;
    neighbours_start(&play);
    play.envelope.label_size = sizeof label - 1;
    memcpy(play.envelope.label, label, sizeof label - 1);
    put("k", 10);
    neighbour_appears(&play, 2);
    expect_bounded_datagrams(wanting(STORE_MESSAGE_ASK, "k", 130));
}

/* As many as one datagram holds. Each wants an ack, also through eight relays. */
static struct hearsay_bytes many_queries(void)
{
    enum { COUNT = 255 };
    struct writer w = writer_of(room, sizeof room);
    struct serf_message m = {.type = SERF_QUERY,
                             .query = {.ltime = 1,
                                       .address = neighbour_address(2),
                                       .source_node = bytes_of_string("n2"),
                                       .flags = SERF_QUERY_ACK,
                                       .relay_factor = 8,
                                       .name = bytes_of_string("load")}};
    writer_u8(&w, MESSAGE_COMPOUND);
    writer_u8(&w, COUNT);
    writer_put(&w, zeros, COUNT * sizeof(uint16_t));
    for (; m.query.id < COUNT; m.query.id++) {
        size_t begun = w.size;
        writer_u8(&w, MESSAGE_USER);
        serf_message_encode(&w, &m);
        bytes_put_u16(room + 2 + m.query.id * sizeof(uint16_t), (uint16_t)(w.size - begun));
    }
    return writer_bytes(&w);
}

static void queries_beyond_the_bound_are_taken_when_they_come_again(void **)
{
    neighbours_init(&play, on_output);
    neighbours_start(&play);
    for (unsigned member = 2; member <= 9; member++) {
        neighbour_appears(&play, member);
    }
    for (unsigned i = 0; i < 12; i++) {
        seen.datagrams = 0;
        neighbour_says(&play, 2, many_queries());
        neighbours_take(&play);
        assert_in_range(seen.datagrams, 0, 60); /* with the gossip that passes them on */
    }
    assert_int_equal(hearsay_counters(play.node)->queries_in, 255);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_answer_to_a_frame_is_bounded, start, tear_down),
        cmocka_unit_test_setup_teardown(the_answer_to_a_datagram_is_bounded, start, tear_down),
        cmocka_unit_test_setup_teardown(requests_wait_until_the_host_has_sent, start, tear_down),
        cmocka_unit_test_setup_teardown(a_host_that_never_reports_gets_all_answers, start, tear_down),
        cmocka_unit_test_setup_teardown(unfinished_messages_share_one_budget, start, tear_down),
        cmocka_unit_test_setup_teardown(a_message_may_compress_at_any_ratio, start, tear_down),
        cmocka_unit_test_teardown(a_label_that_fills_the_packet_leaves_answers_bounded, tear_down),
        cmocka_unit_test_teardown(queries_beyond_the_bound_are_taken_when_they_come_again, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
