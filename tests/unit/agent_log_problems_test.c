/* SPDX-License-Identifier: MIT
 *
 * The library's list of problems in virtual time, and the pages and the JSON in which agents pass it on.
 */
#include "core/problems/problem_list.h"
#include "core/wire/envelope.h"
#include "agent/peers/documents.h"
#include "agent/peers/survey.h"
#include "agent/base/fields.h"
#include "agent/web/timeline.h"
#include "core/wire/message.h"
#include "../agent/small_world.h"

#include <hearsay/problems.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct hearsay_problem_kind broken = {"broken", HEARSAY_CRITICAL, true, "Mend it."};
static struct small_world world;
static struct hearsay_problems *list;
static int begun, ended;
static bool is_memory_out;

static void count_change(void *, const struct hearsay_problem *problem, bool has_ended)
{
    assert_true(problem->text[0] != '\0');
    ++*(has_ended ? &ended : &begun);
}

static void *resize(void *, void *old, size_t size)
{
    if (size == 0) {
        free(old);
    }
    return size == 0 || is_memory_out ? NULL : realloc(old, size);
}

static int start(void **)
{
    begun = ended = 0;
    small_world_open(&world);
    small_world_add(&world, "n1", 1, "", NULL, false);
    list = hearsay_problems_create(&(struct hearsay_allocator){.resize = resize}, count_change, NULL);
    return 0;
}

static int tear_down(void **)
{
    hearsay_problems_destroy(list);
    small_world_close(&world);
    return 0;
}

static const struct hearsay_problem *first_after(uint64_t seconds)
{
    small_world_pass(&world, seconds * 1000);
    hearsay_problems_check(list, world.now, world.nodes[0].node, NULL);
    return hearsay_problems_next(list, NULL);
}

static void tell(enum hearsay_event_type type, uint32_t incarnation)
{
    struct hearsay_event event = {.type = type,
                                  .member = {.name = "n2", .status = HEARSAY_ALIVE, .incarnation = incarnation},
                                  .cause.incarnation = 1,
                                  .messages = 1000,
                                  .members = 2};
    hearsay_problems_on_event(list, world.now, &event);
}

static void a_problem_begins_once_and_ends_when_nobody_renews_it(void **)
{
    uint64_t since = world.now;
    hearsay_problems_report(list, world.now, &broken, NULL, "old", 5000000);
    assert_string_equal(first_after(4)->text, "old");
    hearsay_problems_report(list, world.now, &broken, "", "new", 5000000);
    assert_string_equal(first_after(4)->text, "new");
    assert_int_equal(first_after(0)->since_us, since);
    assert_null(first_after(2));
    assert_true(begun == 1 && ended == 1);
}

static void returned_keys_are_counted_and_named_with_their_sender(void **)
{
    struct hearsay_event event = {.type = HEARSAY_ENTRY_RETURNED, .from = "n2", .payload = hearsay_string("old\nkey")};
    hearsay_problems_on_event(list, world.now, &event);
    hearsay_problems_on_event(list, world.now, &event);

    const struct hearsay_problem *problem = first_after(600);
    assert_string_equal(problem->kind->id, "old-keys-returned");
    assert_non_null(strstr(problem->text, ": 2, the last from n2."));
}

static void a_flood_of_strangers_is_bounded_and_hides_nothing(void **)
{
    for (unsigned i = 0; i < 10000; i++) {
        struct hearsay_event event = {.type = HEARSAY_REFUSED,
                                      .errors = ENVELOPE_CIPHER,
                                      .text = "it has another key",
                                      .other_address = {{10, 0, (uint8_t)(i >> 8), (uint8_t)i}, 1, 4}};
        hearsay_problems_on_event(list, world.now, &event);
    }
    assert_int_equal(begun, HEARSAY_PROBLEMS_OF_A_KIND + 1);
    assert_int_equal(first_after(1)->kind->severity, HEARSAY_WARNING);
    hearsay_problems_report(list, world.now, &broken, "", "text", HEARSAY_UNTIL_ENDED);
    assert_ptr_equal(first_after(1)->kind, &broken);
    assert_null(hearsay_problems_next(list, first_after(200)));
}

static void brief_conditions_that_replace_each_other_show_no_overflow(void **)
{
    static const struct problem_rule rule = {.kind = {"slow", HEARSAY_WARNING, false, ""}, .after_us = 60 * PROBLEM_SECOND};
    for (unsigned second = 0; second < 200; second++) {
        list->now += PROBLEM_SECOND;
        for (unsigned i = 0; i < 2 * HEARSAY_PROBLEMS_OF_A_KIND; i++) {
            REPORT_PROBLEM(list, &rule, NUMBER_PIECE(second / 10 * 100 + i), "text");
        }
        problem_list_sweep(list);
    }
    assert_int_equal(begun, 0);
}

static void a_conflict_counts_only_if_the_first_address_lives_on(void **)
{
    tell(HEARSAY_CONFLICT, 1);
    assert_null(first_after(3));
    tell(HEARSAY_MEMBER_FAILED, 1);
    tell(HEARSAY_MEMBER_JOIN, 2);
    tell(HEARSAY_CONFLICT, 2); /* a late rumour */
    assert_null(first_after(40));
    assert_int_equal(begun, 0);
    tell(HEARSAY_CONFLICT, 2);
    assert_string_equal(first_after(10)->kind->id, "name-conflict");
}

static void a_conflict_ends_when_the_clone_joins_under_another_name(void **)
{
    struct hearsay_event event = {.type = HEARSAY_CONFLICT, .member = {.name = "n2", .status = HEARSAY_ALIVE}};
    event.other_address = world.nodes[0].place;
    event.other_address.bytes[3] = 3;
    hearsay_problems_on_event(list, world.now, &event);
    assert_string_equal(first_after(10)->kind->id, "name-conflict");
    small_world_add(&world, "n3", 3, "", NULL, true);
    assert_null(first_after(1));

    hearsay_problems_on_event(list, world.now, &event); /* now n3 may be the clone's former name */
    assert_string_equal(first_after(10)->kind->id, "name-conflict");
}

static void send_another_label(uint8_t last_octet)
{
    static const uint8_t packet[] = {MESSAGE_LABEL, 1, 'x', MESSAGE_PING, 0x80};
    struct hearsay_address from = world.nodes[0].place;
    from.bytes[3] = last_octet;
    hearsay_receive_packet(world.nodes[0].node, world.now, &from, packet, sizeof packet);

    for (struct hearsay_output output; hearsay_next_output(world.nodes[0].node, &output);) {
        if (output.type == HEARSAY_NOTIFY) {
            hearsay_problems_on_event(list, world.now, &output.event);
        }
    }
}

static void one_refusal_beside_a_healthy_member_ends_early_but_a_series_does_not(void **)
{
    small_world_add(&world, "n2", 2, "", NULL, true);
    assert_null(first_after(5));
    send_another_label(2);
    assert_string_equal(first_after(19)->kind->id, "wrong-label");
    assert_null(first_after(2));

    assert_null(first_after(40));
    send_another_label(2);
    assert_non_null(first_after(99));
    assert_null(first_after(2));
}

static void refusals_end_early_once_their_host_has_joined(void **)
{
    for (int attempt = 0; attempt < 3; attempt++) {
        send_another_label(2);
        assert_non_null(first_after(31));
    }
    small_world_add(&world, "n2", 2, "", NULL, true);
    assert_null(first_after(1));
}

static void a_worn_key_and_a_foreign_cluster_end_with_their_cause(void **)
{
    tell(HEARSAY_KEY_WORN, 1);
    assert_string_equal(hearsay_problems_next(list, NULL)->kind->id, "key-worn");
    assert_null(first_after(1)); /* the node's key has encrypted less, so it is another one */
    tell(HEARSAY_FOREIGN_CLUSTER, 1);
    assert_string_equal(first_after(60)->kind->id, "foreign-cluster");
    tell(HEARSAY_MEMBER_LEAVE, 1);
    assert_null(first_after(0));
}

static void without_memory_a_problem_is_left_out(void **)
{
    is_memory_out = true;
    hearsay_problems_report(list, world.now, &broken, "", "text", HEARSAY_UNTIL_ENDED);
    is_memory_out = false;
    assert_null(first_after(0));
}

static void write_original(void *original, struct text *out)
{
    text_put(out, ((struct text *)original)->data, ((struct text *)original)->size);
}

static void compare_with_original(void *original, struct hearsay_bytes content, const char *error)
{
    assert_null(error);
    assert_true(bytes_equal(content, text_bytes(original)));
    ended++;
}

static void a_document_of_any_length_arrives_whole(void **)
{
    struct text original = {0};
    documents_offer(&small_world_add(&world, "n2", 2, "", NULL, true)->agent, "log", write_original, &original);
    for (int size = 0; size < 2000; size++) {
        documents_fetch(&world.nodes[0].agent, "n2", "log", compare_with_original, &original);
        small_world_pass(&world, 1000);
        assert_int_equal(ended, size + 1);
        text_put(&original, &(uint8_t){(uint8_t)(size % 251)}, 1);
    }
    text_deinit(&original);
}

struct outcomes {
    unsigned whole, refused;
};

static void count_outcome(void *user, const char *member, struct hearsay_bytes content, const char *error)
{
    struct outcomes *outcomes = user;
    if (member != NULL && strcmp(member, "n2") == 0) {
        outcomes->whole += content.size == DOCUMENT_BYTES_MAX;
        outcomes->refused += error != NULL && strstr(error, "64 MiB") != NULL;
    }
}

/* n2 answers with one page of 1 MiB. */
static void fetch_large_document(struct agent *agent, struct outcomes *outcomes)
{
    static uint8_t page[8 + DOCUMENT_BYTES_MAX] = {0x93, DOCUMENT_VERSION, 1, 0xdb, 0, 0x10, 0, 0};
    const struct query *before = agent->queries;
    documents_fetch_all(agent, "log", count_outcome, outcomes);
    if (agent->queries != before) {
        query_event(agent,
                    &(struct hearsay_event){
                        .type = HEARSAY_QUERY_RESPONSE, .ticket = agent->queries->ticket, .from = "n2", .payload = {page, sizeof page}});
    }
}

static void open_fetches_share_one_limit_of_size(void **)
{
    struct outcomes outcomes = {0};
    struct agent *agent = &world.nodes[0].agent;
    small_world_add(&world, "n2", 2, "", NULL, true);
    small_world_add(&world, "n3", 3, "", NULL, true); /* It never answers, so the fetches stay open. */
    for (unsigned i = 0; i < 100; i++) {
        fetch_large_document(agent, &outcomes);
    }
    assert_int_equal(outcomes.whole, 64);
    assert_int_equal(outcomes.refused, 36);
    small_world_pass(&world, 5000);
    fetch_large_document(agent, &outcomes);
    small_world_pass(&world, 5000);
    assert_int_equal(outcomes.whole, 65);
}

static void write_string(void *string, struct text *out)
{
    text_puts(out, string);
}

static void assert_survey_has(const char *part)
{
    struct text json = {0};
    struct listing rows = {0};
    survey_list(&world.nodes[0].agent, bytes_of_string("{}"), true, SURVEY_WITH_NOTES, SURVEY_NEWEST, &rows, &json);
    while (!listing_write(&world.nodes[0].agent, &rows, &json)) {
    }
    listing_deinit(&rows);
    if (strstr(json.data, part) == NULL) {
        fail_msg("%s lacks %s", json.data, part);
    }
    text_deinit(&json);
}

/* Nodes of the small world announce no abilities, so the test sends the ping that shows them. */
static void show_abilities(const struct small_node *n)
{
    uint8_t bytes[128];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct message_ping ping = {.source = n->place, .source_node = bytes_of_string(n->name), .abilities = HEARSAY_WIRE_VERSION};
    message_encode(&w, &(struct message){.type = MESSAGE_PING, .ping = ping});
    hearsay_receive_packet(world.nodes[0].node, world.now, &n->place, bytes, w.size);
}

static void a_member_is_silent_only_if_a_round_has_waited_for_it(void **)
{
    const struct small_node *mute = small_world_add(&world, "n2", 2, "", NULL, true);
    static const char *const silent[] = {"\"silent\":[]", "\"silent\":[{\"name\":\"n2\""};
    small_world_pass(&world, 1000);
    for (int round = 0; round < 2; round++) { /* n2 shows its abilities between the two */
        survey_want(&world.nodes[0].agent, 0);
        small_world_pass(&world, 4000);
        show_abilities(mute);
        assert_survey_has(silent[round]);
    }
    survey_want(&world.nodes[0].agent, 0); /* the agent stops during a round */
    assert_true(survey_is_asking(&world.nodes[0].agent));
}

static void assert_diagnosis_has(const char *member, const char *part)
{
    struct survey_verdict verdict = survey_judge(&world.nodes[0].agent, bytes_of_string("{}"), member, SURVEY_ALL);
    if (strstr(verdict.diagnosis.data, part) == NULL) {
        fail_msg("%s lacks %s", verdict.diagnosis.data, part);
    }
    survey_verdict_deinit(&verdict);
}

/* n2 shows no abilities and sends no document, as a Serf agent. */
static void a_member_is_not_well_before_it_has_answered_anything(void **)
{
    small_world_add(&world, "n2", 2, "", NULL, true);
    survey_want(&world.nodes[0].agent, 0);
    assert_diagnosis_has("n2", "n2 counts as alive, but has not answered");
    small_world_pass(&world, 10000);
    assert_diagnosis_has("n2", "n2 is well.");
}

static void the_problems_of_all_members_cannot_steer_a_terminal(void **)
{
    small_world_add(&world, "n\x7f\xc2\x9b", 2, "", NULL, true);
    small_world_pass(&world, 1000);
    show_abilities(&world.nodes[1]);
    survey_want(&world.nodes[0].agent, 0);
    small_world_pass(&world, 4000);
    show_abilities(&world.nodes[1]);
    assert_survey_has("\"n\\u007f\\u009b\"");
}

static void the_timeline_of_another_member_cannot_steer_a_terminal(void **)
{
    struct agent *agent = &world.nodes[0].agent, *older = &small_world_add(&world, "n2", 2, "", NULL, true)->agent;
    struct timeline timeline;
    uint64_t cursor = 0, lost;
    uv_loop_t loop;
    documents_offer(older, TIMELINE_START_DOCUMENT, write_string, "1");
    documents_offer(older, TIMELINE_DOCUMENT, write_string, "{\"time_ms\":1,\"event\":\"\\u007f\\u009b\"}\n");
    uv_loop_init(&loop);
    agent_open(agent, &loop);
    timeline_open(&timeline, agent);
    timeline_want_earlier(&timeline);
    small_world_pass(&world, 1000);
    uv_run(&loop, UV_RUN_NOWAIT);
    small_world_pass(&world, 1000);
    assert_true(timeline.earlier.is_complete);
    assert_string_equal(backlog_next(&timeline.earlier.lines, &cursor, &lost),
                        "{\"time_ms\":1,\"event\":\"\\u007f\\u009b\",\"observer\":\"n2\"}");
    timeline_deinit(&timeline);
    agent_close(agent);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
}

static void fields_become_json(void **)
{
    struct text json = {0};
    json_put(&json, FIELDS(field_uint("u", UINT64_MAX), field_int("i", -300), field_double("d", 0.5), field_none(), field_str("s", "\"<"),
                           field_bin("b", bytes_of("hi", 2)), field_map("m", FIELDS(field_bool("t", true))),
                           field_array("a", 2, bytes_of("\xc0\x80", 2))));
    assert_string_equal(
        json.data, "{\"u\":18446744073709551615,\"i\":-300,\"d\":0.5,\"s\":\"\\\"<\",\"b\":\"aGk=\",\"m\":{\"t\":true},\"a\":[null,{}]}");
    text_deinit(&json);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_problem_begins_once_and_ends_when_nobody_renews_it, start, tear_down),
        cmocka_unit_test_setup_teardown(returned_keys_are_counted_and_named_with_their_sender, start, tear_down),
        cmocka_unit_test_setup_teardown(a_flood_of_strangers_is_bounded_and_hides_nothing, start, tear_down),
        cmocka_unit_test_setup_teardown(brief_conditions_that_replace_each_other_show_no_overflow, start, tear_down),
        cmocka_unit_test_setup_teardown(a_conflict_counts_only_if_the_first_address_lives_on, start, tear_down),
        cmocka_unit_test_setup_teardown(a_conflict_ends_when_the_clone_joins_under_another_name, start, tear_down),
        cmocka_unit_test_setup_teardown(one_refusal_beside_a_healthy_member_ends_early_but_a_series_does_not, start, tear_down),
        cmocka_unit_test_setup_teardown(refusals_end_early_once_their_host_has_joined, start, tear_down),
        cmocka_unit_test_setup_teardown(a_worn_key_and_a_foreign_cluster_end_with_their_cause, start, tear_down),
        cmocka_unit_test_setup_teardown(without_memory_a_problem_is_left_out, start, tear_down),
        cmocka_unit_test_setup_teardown(a_document_of_any_length_arrives_whole, start, tear_down),
        cmocka_unit_test_setup_teardown(open_fetches_share_one_limit_of_size, start, tear_down),
        cmocka_unit_test_setup_teardown(a_member_is_silent_only_if_a_round_has_waited_for_it, start, tear_down),
        cmocka_unit_test_setup_teardown(a_member_is_not_well_before_it_has_answered_anything, start, tear_down),
        cmocka_unit_test_setup_teardown(the_problems_of_all_members_cannot_steer_a_terminal, start, tear_down),
        cmocka_unit_test_setup_teardown(the_timeline_of_another_member_cannot_steer_a_terminal, start, tear_down),
        cmocka_unit_test_setup_teardown(fields_become_json, start, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
