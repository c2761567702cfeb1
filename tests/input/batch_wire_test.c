/* SPDX-License-Identifier: MIT
 *
 * The messages of `hearsay query --batch`: each is read as it was written, also with the fields of a later release. One that is cut off or
 * incomplete is refused, so it can neither start a handler nor pass for a success.
 */
#include "property.h"

#include "agent/base/fields.h"
#include "common/rpc/batch_wire.h"

#include <string.h>

#define TEXT_BYTES 300 /* beyond 255, MessagePack uses a longer header */

struct room {
    uint8_t first[TEXT_BYTES], second[TEXT_BYTES];
};

/* Numbers of each width are equally likely. It is never 0. */
static uint64_t any_number(struct rng *rng)
{
    uint64_t number = rng_below(rng, UINT64_MAX);
    return (number >> rng_below(rng, 64)) + 1;
}

static struct hearsay_bytes any_bytes(struct rng *rng, uint8_t room[TEXT_BYTES])
{
    size_t size = rng_below(rng, 4) == 0 ? 0 : (size_t)rng_below(rng, TEXT_BYTES);
    for (size_t i = 0; i < size; i++) {
        room[i] = (uint8_t)rng_below(rng, 256);
    }
    return bytes_of(room, size);
}

static struct batch_question any_question(struct rng *rng, struct room *room)
{
    struct batch_question question = {.stamp_count = (size_t)rng_below(rng, BATCH_STAMPS_MAX + 1)};
    question.run = any_number(rng);
    question.left_ms = any_number(rng) - 1;
    question.name = any_bytes(rng, room->first);
    question.payload = any_bytes(rng, room->second);
    for (size_t i = 0; i < question.stamp_count; i++) {
        question.stamps[i] = any_number(rng);
    }
    return question;
}

static struct batch_answer any_answer(struct rng *rng, struct room *room)
{
    struct batch_answer answer = {.has_result = rng_below(rng, 2) == 0, .result.exit_code = BATCH_NO_EXIT_CODE};
    answer.run = any_number(rng) - 1;
    if (answer.has_result) {
        answer.result.failure = any_bytes(rng, room->first);
        answer.result.exit_code = answer.result.failure.size == 0 ? 0 : (int64_t)rng_below(rng, 257) - 1;
        answer.result.output = any_bytes(rng, room->second);
    } else {
        answer.greeting.stamp = any_number(rng);
        answer.greeting.memory_ms = any_number(rng) - 1;
        answer.greeting.limit_ms = any_number(rng) - 1;
        answer.claims = any_bytes(rng, room->first);
    }
    return answer;
}

/* Each message is a map of fewer than 15 fields, whose first byte counts them. */
static void perhaps_add_unknown_field(struct rng *rng, struct text *message)
{
    if (rng_below(rng, 2) == 0) {
        message->data[0]++;
        text_puts(message, "\xa5Later\x92\x01\xa1x");
    }
}

static void a_question_is_read_as_written(struct rng *rng)
{
    struct room room;
    struct text message = {0};
    struct batch_question meant = any_question(rng, &room), read;
    batch_wire_put_question(&message, &meant);
    perhaps_add_unknown_field(rng, &message);

    HOLDS(batch_wire_read_question(text_bytes(&message), &read), "it was refused");
    HOLDS(read.run == meant.run && read.left_ms == meant.left_ms, "its run or its time differs");
    HOLDS(read.stamp_count == meant.stamp_count && memcmp(read.stamps, meant.stamps, sizeof read.stamps) == 0, "its stamps differ");
    HOLDS(bytes_equal(read.name, meant.name) && bytes_equal(read.payload, meant.payload), "its name or its payload differs");
    text_deinit(&message);
}

static void an_answer_is_read_as_written(struct rng *rng)
{
    struct room room;
    struct text message = {0};
    struct batch_answer meant = any_answer(rng, &room), read;
    batch_wire_put_answer(&message, &meant);
    perhaps_add_unknown_field(rng, &message);

    HOLDS(batch_wire_read_answer(text_bytes(&message), &read), "it was refused");
    HOLDS(read.run == meant.run && read.has_result == meant.has_result, "its run or its kind differs");
    HOLDS(memcmp(&read.greeting, &meant.greeting, sizeof read.greeting) == 0, "its greeting differs");
    HOLDS(read.result.exit_code == meant.result.exit_code, "its exit code is %lld", (long long)read.result.exit_code);
    HOLDS(bytes_equal(read.result.failure, meant.result.failure), "its failure differs");
    HOLDS(bytes_equal(read.result.output, meant.result.output), "its output differs");
    HOLDS(bytes_equal(read.claims, meant.claims), "its claims differ");
    text_deinit(&message);
}

static void claims_are_read_as_written(struct rng *rng)
{
    struct room room;
    struct text hosts = {}, claims = {};
    size_t host_count = (size_t)rng_below(rng, 100), claim_count = (size_t)rng_below(rng, 4);
    for (size_t i = 0; i < host_count; i++) {
        batch_wire_add_host(&hosts, "web1");
    }

    struct batch_claim meant = {any_number(rng), any_bytes(rng, room.first), text_bytes(&hosts), rng_below(rng, 2) == 0};
    for (size_t i = 0; i < claim_count; i++) {
        batch_wire_put_claim(&claims, &meant);
    }

    struct hearsay_bytes rest = text_bytes(&claims), name;
    for (struct batch_claim read; batch_wire_next_claim(&rest, &read); claim_count--) {
        HOLDS(read.run == meant.run && read.is_command == meant.is_command && bytes_equal(read.name, meant.name), "a claim differs");

        size_t count = 0;
        while (batch_wire_next_host(&read.hosts, &name) && bytes_equal(name, bytes_of_string("web1"))) {
            count++;
        }
        HOLDS(count == host_count, "it has %zu hosts instead of %zu", count, host_count);
    }

    HOLDS(claim_count == 0 && rest.size == 0, "not all claims were read");
    text_deinit(&hosts);
    text_deinit(&claims);
}

static struct hearsay_bytes cut_off(struct rng *rng, const struct text *message)
{
    return bytes_of(message->data, (size_t)rng_below(rng, message->size));
}

static void a_message_that_is_cut_off_is_refused(struct rng *rng)
{
    struct room room;
    struct text message = {0};
    struct batch_question question = any_question(rng, &room);
    batch_wire_put_question(&message, &question);
    HOLDS(!batch_wire_read_question(cut_off(rng, &message), &question), "a part of a question was read");

    struct batch_answer answer = any_answer(rng, &room);
    text_clear(&message);
    batch_wire_put_answer(&message, &answer);
    HOLDS(!batch_wire_read_answer(cut_off(rng, &message), &answer), "a part of an answer was read");
    text_deinit(&message);
}

static void only_whole_stamps_up_to_the_limit_are_read(struct rng *rng)
{
    static const uint8_t stamps[sizeof(uint64_t) * 2 * BATCH_STAMPS_MAX];
    size_t size = (size_t)rng_below(rng, sizeof stamps);
    struct text message = {0};
    struct batch_question question;
    fields_put(&message, FIELDS(field_uint("Run", 1), field_bin("Stamps", bytes_of(stamps, size))));

    bool is_valid = size % sizeof(uint64_t) == 0 && size <= sizeof question.stamps;
    HOLDS(batch_wire_read_question(text_bytes(&message), &question) == is_valid, "stamps of %zu bytes were misjudged", size);
    text_deinit(&message);
}

static void a_success_needs_the_exit_code_0(struct rng *rng)
{
    struct text message = {0};
    struct batch_answer answer;
    struct field code = rng_below(rng, 2) == 0 ? field_none() : field_int("Code", 1 + (int64_t)rng_below(rng, 255));
    fields_put(&message, FIELDS(field_uint("Run", any_number(rng)), field_bool("Ended", true), code));

    HOLDS(!batch_wire_read_answer(text_bytes(&message), &answer), "it passed for a success");
    text_deinit(&message);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"a question is read as written", a_question_is_read_as_written},
                                                 {"an answer is read as written", an_answer_is_read_as_written},
                                                 {"claims are read as written", claims_are_read_as_written},
                                                 {"a message that is cut off is refused", a_message_that_is_cut_off_is_refused},
                                                 {"only whole stamps up to the limit are read", only_whole_stamps_up_to_the_limit_are_read},
                                                 {"a success needs the exit code 0", a_success_needs_the_exit_code_0}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
