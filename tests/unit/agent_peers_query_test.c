/* SPDX-License-Identifier: MIT
 *
 * The life of the agent's own queries: members may send any kind of answer, and the agent may stop before they have answered.
 */
#include "../agent/small_world.h"
#include "agent/peers/documents.h"
#include "agent/peers/query.h"
#include "agent/peers/survey.h"
#include "agent/base/fields.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct small_world world;
static struct agent *agent;
static struct session *session;

/* The second member never answers. */
static int start(void **)
{
    const struct hearsay_key key = {.size = 16};
    small_world_open(&world);
    agent = &small_world_add(&world, "n1", 1, "", &key, false)->agent;
    small_world_add(&world, "n2", 2, "", &key, true)->place.port = 1;
    session = &world.nodes[0].sessions[0];
    session->is_shaken = true;
    return 0;
}

static int tear_down(void **)
{
    small_world_close(&world);
    return 0;
}

static void send_request(const char *command, const struct field *body)
{
    struct text request = {0};
    fields_put(&request, FIELDS(field_str("Command", command), field_uint("Seq", 1)));
    if (body != NULL) {
        fields_put(&request, body);
    }
    session_feed(session, request.data, request.size);
    text_deinit(&request);
}

static void expect_output(const char *part)
{
    assert_true(session->output.size > 0);
    assert_non_null(memmem(session->output.data, session->output.size, part, strlen(part)));
    text_clear(&session->output);
}

static void expect_to_survive_odd_answers(const char *command, const struct field *body, const char *outcome)
{
    const enum hearsay_event_type types[] = {HEARSAY_ANSWER_TOO_LARGE, HEARSAY_QUERY_ACK, HEARSAY_QUERY_RESPONSE, HEARSAY_KEY_RESULT};
    send_request(command, body);
    assert_non_null(agent->queries);
    uint32_t ticket = agent->queries->ticket;
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        agent_hear(agent, &(struct hearsay_event){.type = types[i], .ticket = ticket, .from = "n3"});
        assert_true(session->is_busy);
    }
    small_world_pass(&world, 10000);
    assert_false(session->is_busy);
    assert_null(agent->queries);
    session_resume(session);
    expect_output(outcome);
}

static void only_its_end_ends_a_key_command(void **)
{
    expect_to_survive_odd_answers("list-keys", NULL, "nodes reported failure");
}

static void only_its_end_ends_a_fetch(void **)
{
    expect_to_survive_odd_answers("documents", FIELDS(field_str("Name", "log")), "it does not answer");
}

/* The node is freed soon after the notice, and the owners of queries use it. */
static void an_agent_that_stops_ends_its_queries_at_once(void **)
{
    survey_want(agent, 0);
    send_request("documents", FIELDS(field_str("Name", "log")));
    assert_true(survey_is_asking(agent));
    agent_stop(agent, 0);
    assert_null(agent->queries);
    assert_false(survey_is_asking(agent));
    expect_output("this agent is stopping");
}

static void a_reader_does_not_wait_for_the_round_of_the_next(void **)
{
    send_request("problems", FIELDS(field_bool("Fresh", true)));
    expect_output("\"asking\":true");
    small_world_pass(&world, 10000);

    small_world_add(&world, "n3", 3, "", &(struct hearsay_key){.size = 16}, true)->place.port = 1; /* n2 has failed by now */
    survey_want(agent, 0);
    send_request("problems", FIELDS(field_bool("Fresh", false)));
    expect_output("\"asking\":false");
    send_request("problems", FIELDS(field_bool("Fresh", false)));
    expect_output("\"asking\":true");
}

static void a_brief_look_tells_only_that_the_round_goes_on(void **)
{
    send_request("problems", FIELDS(field_bool("Fresh", true), field_bool("Brief", true)));
    expect_output("{\"asking\":true}");

    small_world_pass(&world, 10000);
    send_request("problems", FIELDS(field_bool("Brief", true)));
    expect_output("\"incidents\":");
}

static void a_fetch_asks_for_no_more_pages_once_its_client_has_gone(void **)
{
    static const uint8_t one_of_nine[] = {0x93, DOCUMENT_VERSION, 9, 0xa1, 'x'};
    struct hearsay_event page = {.type = HEARSAY_QUERY_RESPONSE, .from = "n2", .payload = {one_of_nine, sizeof one_of_nine}};
    send_request("documents", FIELDS(field_str("Name", "log")));

    page.ticket = agent->queries->ticket;
    agent_hear(agent, &page);
    assert_non_null(agent->queries);

    op_cancel_all(agent, session);
    page.ticket = agent->queries->ticket;
    agent_hear(agent, &page);
    assert_null(agent->queries);
}

static unsigned drafts_written;

static void write_filler(void *bytes, struct text *out)
{
    memset(text_extend(out, *(size_t *)bytes), 'x', *(size_t *)bytes);
    drafts_written++;
}

/* Returns true if the agent still had this asker's draft. */
static bool ask_for_first_page(unsigned stamp)
{
    const uint8_t question[] = {0x94, DOCUMENT_VERSION, 0xa1, 'f', 0xcd, (uint8_t)(stamp >> 8), (uint8_t)stamp, 0};
    struct hearsay_event query = {.type = HEARSAY_QUERY, .name = DOCUMENT_QUERY, .payload = {question, sizeof question}};
    unsigned before = drafts_written;

    assert_true(documents_answer(agent, &query));
    return drafts_written == before;
}

static void expect_room_for_drafts(unsigned count, size_t bytes)
{
    documents_offer(agent, "f", write_filler, &bytes);
    for (unsigned stamp = 0; stamp <= count; stamp++) {
        assert_false(ask_for_first_page(stamp));
    }

    assert_true(ask_for_first_page(1));
    assert_false(ask_for_first_page(0));
}

static void drafts_are_limited_in_number(void **)
{
    expect_room_for_drafts(1024, 2000);
}

static void drafts_are_limited_in_size(void **)
{
    expect_room_for_drafts(16, DOCUMENT_BYTES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_its_end_ends_a_key_command, start, tear_down),
        cmocka_unit_test_setup_teardown(only_its_end_ends_a_fetch, start, tear_down),
        cmocka_unit_test_setup_teardown(an_agent_that_stops_ends_its_queries_at_once, start, tear_down),
        cmocka_unit_test_setup_teardown(a_reader_does_not_wait_for_the_round_of_the_next, start, tear_down),
        cmocka_unit_test_setup_teardown(a_brief_look_tells_only_that_the_round_goes_on, start, tear_down),
        cmocka_unit_test_setup_teardown(a_fetch_asks_for_no_more_pages_once_its_client_has_gone, start, tear_down),
        cmocka_unit_test_setup_teardown(drafts_are_limited_in_number, start, tear_down),
        cmocka_unit_test_setup_teardown(drafts_are_limited_in_size, start, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
