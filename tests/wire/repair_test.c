/* SPDX-License-Identifier: MIT
 *
 * The messages of repair as agents sent them: each body is read as its notes say, and is written again byte for byte.
 */
#include "vector.h"

#include "core/base/memory.h"
#include "core/wire/packet.h"
#include "core/wire/repair_message.h"

static void expect_word(uint64_t got, const json_t *hex, const char *what)
{
    vector_expect(got == bytes_get_u64(vector_hex(json_string_value(hex)).data), "%s", what);
}

static void expect_life(struct vector_fields *f, uint8_t history, uint64_t life)
{
    vector_field_number(f, "history", history);
    expect_word(life, vector_field(f, "life"), "life");
}

static void copy_words(struct hearsay_bytes body, struct vector_fields *f, struct writer *w)
{
    const json_t *wanted = vector_field(f, "words");
    struct repair_words words;
    repair_message_decode_words(body, &words);
    vector_expect(words.count == json_array_size(wanted), "the number of words");
    for (unsigned i = 0; i < words.count; i++) {
        expect_word(words.words[i], json_array_get(wanted, i), "a word");
    }
    repair_message_encode_words(w, &words);
}

static void copy_positions(struct hearsay_bytes body, struct vector_fields *f, struct writer *w)
{
    const json_t *wanted = vector_field(f, "positions");
    struct reader r = reader_of(body);
    struct repair_position position;
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        struct vector_fields fields = {.object = json_array_get(wanted, i)};
        vector_expect(repair_message_next_position(&r, &position), "a position");
        expect_life(&fields, position.history, position.life);
        vector_field_number(&fields, "end", (int64_t)position.end);
        vector_field_number(&fields, "age_ms", position.age_ms);
        vector_field_raw(&fields, "sender", position.sender);
        vector_fields_end(&fields);
        repair_message_put_position(w, &position);
    }
}

static void copy_ask(struct hearsay_bytes body, struct vector_fields *f, struct writer *w)
{
    const json_t *wanted = vector_field(f, "ranges");
    struct repair_ask ask;
    vector_expect(!repair_message_decode_ask(bytes_of(body.data, 28), &ask), "an ASK without a whole range is refused");
    vector_expect(repair_message_decode_ask(body, &ask) && ask.count == json_array_size(wanted), "an ASK");
    expect_life(f, ask.history, ask.life);
    vector_field_number(f, "horizon_ms", ask.horizon_ms);
    for (unsigned i = 0; i < ask.count; i++) {
        const json_t *range = json_array_get(wanted, i);
        vector_expect((json_int_t)ask.ranges[i].first == json_integer_value(json_array_get(range, 0)), "the first of a range");
        vector_expect((json_int_t)ask.ranges[i].end == json_integer_value(json_array_get(range, 1)), "the end of a range");
    }
    repair_message_encode_ask(w, &ask);
}

static void copy_resent(struct hearsay_bytes body, struct vector_fields *f, struct writer *w)
{
    struct repair_resent resent;
    vector_expect(!repair_message_decode_resent(bytes_of(body.data, body.size - 1), &resent), "a RESENT that is cut short is refused");
    vector_expect(repair_message_decode_resent(body, &resent), "a RESENT");
    expect_life(f, resent.history, resent.life);
    vector_field_number(f, "first", (int64_t)resent.first);
    vector_field_number(f, "kept", (int64_t)resent.kept);
    vector_field_number(f, "gone_ms", resent.gone_ms);
    repair_message_encode_resent(w, &resent);
}

static void copy_gone(struct hearsay_bytes body, struct vector_fields *f, struct writer *w)
{
    struct repair_gone gone;
    vector_expect(!repair_message_decode_gone(bytes_of(body.data, body.size - 1), &gone), "a GONE that is cut short is refused");
    vector_expect(repair_message_decode_gone(body, &gone), "a GONE");
    vector_field_number(f, "age_ms", gone.age_ms);
    vector_field_number(f, "ltime", (int64_t)gone.ltime);
    vector_field_raw(f, "name", gone.entry.node);
    vector_field_number(f, "incarnation", gone.entry.incarnation);
    vector_field_number(f, "port", gone.entry.address.port);
    vector_field_bool(f, "has_left", gone.has_left);
    repair_message_encode_gone(w, &gone);
}

static void compare_message(struct hearsay_bytes bytes, const struct repair_message *m, const json_t *reading)
{
    uint8_t body[REPAIR_MESSAGE_BODY_MAX], again[REPAIR_MESSAGE_HEAD + sizeof body];
    struct writer w = writer_of(body, sizeof body), whole = writer_of(again, sizeof again);
    struct vector_fields f = {.object = reading};
    vector_field_number(&f, "kind", m->kind);
    if (m->kind == REPAIR_GONE) {
        copy_gone(m->body, &f, &w);
    } else if (m->kind == REPAIR_POSITIONS) {
        copy_positions(m->body, &f, &w);
    } else if (m->kind == REPAIR_ASK) {
        copy_ask(m->body, &f, &w);
    } else if (m->kind == REPAIR_RESENT) {
        copy_resent(m->body, &f, &w);
    } else if (m->kind != REPAIR_FACTS) {
        copy_words(m->body, &f, &w);
    }
    vector_fields_end(&f);
    repair_message_encode(&whole, m->kind, writer_bytes(&w));
    vector_expect_bytes(writer_bytes(&whole), bytes, "the message, written again");
}

static void a_reminder_follows_a_position_and_is_too_short_to_be_taken_for_one(void **)
{
    static const uint8_t expected[REPAIR_REMINDER_BYTES] = {0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 3, 4, 2};
    uint8_t body[REPAIR_POSITION_BYTES + REPAIR_REMINDER_BYTES];
    struct writer w = writer_of(body, sizeof body);
    repair_message_put_position(&w, &(struct repair_position){1, 7, 2, 0, bytes_of_string("n1")});
    repair_message_put_reminder(&w, &(struct repair_reminder){.ltime = 0x102, .id = 0x304, .lacks_answer = true});
    assert_memory_equal(body + w.size - sizeof expected, expected, sizeof expected);

    struct repair_position position;
    struct repair_reminder reminder;
    struct reader r = reader_of(writer_bytes(&w));
    assert_false(repair_message_take_reminder(&r, &reminder));
    assert_true(repair_message_next_position(&r, &position));

    struct reader of_older_release = r;
    assert_false(repair_message_next_position(&of_older_release, &position));
    assert_true(repair_message_take_reminder(&r, &reminder));
    assert_true(reminder.ltime == 0x102 && reminder.id == 0x304 && reminder.lacks_answer && !reminder.lacks_ack);
}

static void a_clock_follows_a_position_and_is_taken_for_nothing_else(void **)
{
    uint8_t body[REPAIR_POSITION_BYTES + REPAIR_CLOCK_BYTES];
    struct writer w = writer_of(body, sizeof body);
    repair_message_put_position(&w, &(struct repair_position){1, 7, 2, 0, bytes_of_string("n1")});
    writer_u64(&w, 0x0101010101010101);

    struct repair_position position;
    struct reader r = reader_of(writer_bytes(&w));
    assert_true(repair_message_next_position(&r, &position));
    assert_int_equal(reader_left(&r), REPAIR_CLOCK_BYTES);
    assert_false(repair_message_take_reminder(&r, &(struct repair_reminder){}));
    assert_false(repair_message_next_position(&r, &position));
}

static void every_kind_is_read_and_written_as_released(void **)
{
    struct buffer scratch[2] = {{.memory = &memory_system}, {.memory = &memory_system}};
    const json_t *vectors = vector_load("udp-repair.json");
    unsigned kinds = 0;
    for (size_t i = 0; i < json_array_size(vectors); i++) {
        const json_t *vector = json_array_get(vectors, i), *readings = json_object_get(vector, "decoded");
        struct envelope envelope = {0};
        struct packet packet;
        size_t found = 0;
        vector_begin(vector);
        vector_expect(packet_open(&envelope, vector_hex_of(vector, "hex"), scratch, &packet) == ENVELOPE_OK, "the datagram opens");
        for (unsigned part = 0; part < packet.count; part++) {
            struct repair_message m;
            if (repair_message_decode(packet.parts[part], &m)) {
                compare_message(packet.parts[part], &m, json_array_get(readings, found++));
                kinds |= 1U << m.kind;
            }
        }
        vector_expect(found == json_array_size(readings), "the number of messages");
    }
    buffer_deinit(&scratch[0]);
    buffer_deinit(&scratch[1]);
    assert_int_equal(kinds, (2U << REPAIR_FETCH) - 1);
    vector_report("repair");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_kind_is_read_and_written_as_released),
                                       cmocka_unit_test(a_clock_follows_a_position_and_is_taken_for_nothing_else),
                                       cmocka_unit_test(a_reminder_follows_a_position_and_is_too_short_to_be_taken_for_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
