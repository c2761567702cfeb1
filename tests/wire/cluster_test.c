/* SPDX-License-Identifier: MIT
 *
 * The id of a cluster in the header of push/pull, as agents sent it: it is read as its notes say, and is written again byte for byte.
 */
#include "vector.h"

#include "core/wire/message.h"

static void headers_are_read_and_written_as_captured(void **)
{
    const json_t *vectors = vector_load("tcp-cluster.json");
    assert_int_equal(json_array_size(vectors), 3);
    for (size_t i = 0; i < json_array_size(vectors); i++) {
        const json_t *vector = json_array_get(vectors, i);
        struct vector_fields f = {.object = json_object_get(vector, "decoded")};
        struct hearsay_bytes sent = vector_hex_of(vector, "hex");
        struct reader r = reader_of(sent);
        struct message_push_pull_header header = {.nodes = 0};
        uint8_t again[128];
        struct writer w = writer_of(again, sizeof again);
        vector_begin(vector);
        vector_expect(reader_u8(&r) == MESSAGE_PUSH_PULL && message_decode_push_pull_header(&r, &header), "a header");
        vector_expect(header.cluster == bytes_get_u64(vector_hex(json_string_value(vector_field(&f, "Cluster"))).data), "the id");
        vector_field_number(&f, "Founded", (int64_t)header.founded_ms);
        vector_field_bool(&f, "Trial", header.is_on_trial);
        vector_field_number(&f, "Nodes", header.nodes);
        vector_fields_end(&f);
        message_encode_push_pull_header(&w, &header);
        vector_expect_bytes(writer_bytes(&w), bytes_of(sent.data, sent.size - reader_left(&r)), "the header, written again");
    }
    vector_report("cluster");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(headers_are_read_and_written_as_captured)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
