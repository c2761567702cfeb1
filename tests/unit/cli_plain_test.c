/* SPDX-License-Identifier: MIT
 *
 * Names and tags that would steer a terminal or break JSON, as a hostile node tells them to `hearsay inspect`, and as the agent writes them.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "agent/base/text.h"
#include "cli/base/command.h"
#include "cli/doctor/inspection.h"
#include "cli/base/plain.h"
#include "core/wire/message.h"
#include "core/wire/msgpack.h"
#include "core/wire/serf_message.h"

#include <jansson.h>
#include <stdio.h>
#include <unistd.h>

static const char hostile_name[] = "\x1b]0;owned\a\x1b[2J\r\nn9 \xc2\x9b" "31m \xff\x7f";
static const char hostile_value[] = "\x1b[31m\n\xc3\x28 \xc3\xa9";

static bool steers(const char *text)
{
    for (const uint8_t *p = (const uint8_t *)text; *p != '\0'; p++) {
        if ((*p < 0x20 && *p != '\n') || *p == 0x7f || (p[0] == 0xc2 && p[1] >= 0x80 && p[1] < 0xa0)) {
            return true;
        }
    }
    return false;
}

static void strangers_text_is_made_harmless(void **state)
{
    (void)state;
    char *copy = plain_copy((struct hearsay_bytes){(const uint8_t *)hostile_name, sizeof hostile_name - 1});
    assert_non_null(copy);
    plain_tame(copy);
    assert_string_equal(copy, "?]0;owned??[2J??n9 ??31m \xef\xbf\xbd?");
    free(copy);
    char small[5];
    plain_into(small, sizeof small, (struct hearsay_bytes){(const uint8_t *)"abc\xc3\xa9", 5});
    assert_string_equal(small, "abc"); /* no half character */
}

/* What print writes to standard output. The caller frees. */
static char *printed(void (*print)(const struct inspection *i), const struct inspection *i)
{
    FILE *file = tmpfile();
    assert_non_null(file);
    fflush(stdout);
    int kept = dup(STDOUT_FILENO);
    assert_true(kept >= 0 && dup2(fileno(file), STDOUT_FILENO) >= 0);
    print(i);
    fflush(stdout);
    assert_true(dup2(kept, STDOUT_FILENO) >= 0);
    close(kept);
    fseek(file, 0, SEEK_END);
    long size = ftell(file);
    char *text = calloc(1, (size_t)size + 1);
    rewind(file);
    assert_int_equal(fread(text, 1, (size_t)size, file), size);
    fclose(file);
    return text;
}

static void look_at(struct inspection *i)
{
    static uint8_t bytes[1024], meta[300];
    static const char clocks[] = "\x02\x81\xa5LTime\xcf\xff\xff\xff\xff\xff\xff\xff\xff";
    struct hearsay_inspect_options options = {.label = NULL};
    struct hearsay_tag tag = {"role\x1b", hostile_value};
    struct writer tags = writer_of(meta, sizeof meta), w = writer_of(bytes, sizeof bytes);
    serf_tags_encode(&tags, &tag, 1);
    message_encode_push_pull_header(&w, &(struct message_push_pull_header){.nodes = 1, .user_state_size = sizeof clocks - 1});
    struct message_alive member = {.incarnation = 1, .node = {(const uint8_t *)hostile_name, sizeof hostile_name - 1},
                                   .address = {.bytes = {10, 0, 0, 1}, .size = 4, .port = 1}, .meta = writer_bytes(&tags),
                                   .versions = {(const uint8_t[]){1, 5, 2, 2, 5, 5}, 6}};
    message_encode_push_pull_entry(&w, &member, MESSAGE_STATE_ALIVE);
    writer_put(&w, clocks, sizeof clocks - 1);
    assert_false(w.is_full);
    *i = (struct inspection){.address = "10.0.0.1:1", .has_connected = true, .look = hearsay_inspect_create(&options)};
    assert_non_null(i->look);
    i->status = hearsay_inspect_feed(i->look, bytes, w.size);
    assert_int_equal(i->status, HEARSAY_INSPECT_DONE);
}

static void a_hostile_cluster_cannot_steer_the_terminal(void **state)
{
    struct inspection i;
    (void)state;
    look_at(&i);
    char *text = printed(inspection_print_text, &i);
    assert_false(steers(text));
    assert_non_null(strstr(text, "?]0;owned??[2J??n9"));
    free(text);
    hearsay_inspect_destroy(i.look);
}

static void a_hostile_cluster_cannot_break_json(void **state)
{
    struct inspection i;
    (void)state;
    look_at(&i);
    char *text = printed(inspection_print_json, &i);
    assert_non_null(strstr(text, "\"members\": 18446744073709551615,"));
    json_t *root = json_loads(text, JSON_DECODE_INT_AS_REAL, NULL), *members = json_object_get(root, "members");
    assert_int_equal(json_array_size(members), 1);
    assert_non_null(json_string_value(json_object_get(json_array_get(members, 0), "name")));
    json_decref(root);
    free(text);
    hearsay_inspect_destroy(i.look);
}

static void decode_as_json(const struct inspection *unused)
{
    (void)unused;
    assert_int_equal(command_run(&command_decode, 3, (char *[]){"decode", "--format", "json", NULL}), EXIT_DONE);
}

static void decode_prints_large_numbers_without_a_sign(void **state)
{
    static const char join[] = "0801 82 a54c54696d65 cf8000000000000000 a44e6f6465 a161\n";
    int ends[2];
    (void)state;
    assert_true(pipe(ends) == 0 && write(ends[1], join, strlen(join)) > 0 && close(ends[1]) == 0 && dup2(ends[0], STDIN_FILENO) >= 0);
    char *text = printed(decode_as_json, NULL);
    assert_non_null(strstr(text, "\"ltime\":9223372036854775808,"));
    free(text);
}

static void the_agents_json_is_safe_to_show(void **state)
{
    struct text t = {0};
    (void)state;
    text_json_c(&t, hostile_name);
    assert_false(steers(t.data));
    json_t *value = json_loads(t.data, JSON_DECODE_ANY, NULL);
    assert_true(json_is_string(value));
    json_decref(value);
    text_deinit(&t);
}

static void json_for_programs_is_safe_to_show(void **state)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    (void)state;
    assert_non_null(out);
    json_t *value = json_pack("[s, s]", "\xc2\x9b" "31m\x7f \xc3\xa9 \xc2\xa0", "\x1b[2J\n");
    plain_put_json(out, value, JSON_COMPACT);
    fclose(out);
    assert_string_equal(text, "[\"\\u009b31m\\u007f \xc3\xa9 \xc2\xa0\",\"\\u001B[2J\\n\"]");
    json_t *again = json_loads(text, 0, NULL);
    assert_true(json_equal(value, again));
    json_decref(again);
    json_decref(value);
    free(text);
}

/* jansson reads the text and writes it again: nothing may change, once DEL and C1 are escaped. */
static void fields_are_laid_out_as_jansson_does_it(void **state)
{
    struct text none = {0}, items = {0};
    (void)state;
    json_item_str(&items, hostile_name);
    json_item_str(&items, "\\u000a \"{[,:]}\" \\");
    json_item(&items, FIELDS(field_list("list", &none), field_object("object", &none), field_nil("nil")));
    json_item(&items,
              FIELDS(field_exact("whole", 2), field_exact("part", -0.25), field_exact("small", 0x1p-20), field_exact("large", 1e20)));
    for (int indent = 0; indent <= 2; indent++) {
        struct text ours = {0}, theirs = {0};
        json_lay_out(&ours, FIELDS(field_list(hostile_value, &items), field_int("last", -1)), indent);
        json_t *tree = json_loads(ours.data, 0, NULL);
        assert_true(json_is_real(json_object_get(json_array_get(json_object_iter_value(json_object_iter(tree)), 3), "whole")));
        assert_int_equal(json_dump_callback(tree, text_json_pass, &theirs, indent == 0 ? JSON_COMPACT : JSON_INDENT(indent)), 0);
        assert_string_equal(ours.data, theirs.data);
        text_deinit(&theirs);
        json_decref(tree);
        text_deinit(&ours);
    }
    text_deinit(&items);
}

static void a_repeated_key_keeps_its_place_and_takes_the_last_value(void **state)
{
    static const char *const pairs[][2] = {{"a", "1"}, {"ab", "\",\"c\":\\"}, {"c", "2"}, {"a", "long"}, {"c", ""}, {"", "3"}, {"ab", "4"}};
    struct text members = {0};
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        json_set_pair(&members, bytes_of_string(pairs[i][0]), bytes_of_string(pairs[i][1]));
    }
    assert_string_equal(members.data, "\"a\":\"long\",\"ab\":\"4\",\"c\":\"\",\"\":\"3\"");
    text_deinit(&members);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(strangers_text_is_made_harmless),
        cmocka_unit_test(a_hostile_cluster_cannot_steer_the_terminal),
        cmocka_unit_test(a_hostile_cluster_cannot_break_json),
        cmocka_unit_test(decode_prints_large_numbers_without_a_sign),
        cmocka_unit_test(the_agents_json_is_safe_to_show),
        cmocka_unit_test(json_for_programs_is_safe_to_show),
        cmocka_unit_test(fields_are_laid_out_as_jansson_does_it),
        cmocka_unit_test(a_repeated_key_keeps_its_place_and_takes_the_last_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
