/* SPDX-License-Identifier: MIT
 *
 * Incidents from documents and records that the test writes: the causes that the simulator cannot inject, and what must stay unexplained.
 */
#include "common/explain/incident_json.h"
#include "common/explain/recall.h"
#include "core/base/rng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define NOW_MS 10000000
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static const char *const names[] = {"n1", "n2", "n3", "n4", "n5", "10.0.0.3"};
static struct evidence *e;
static struct incidents found;
static struct text said;

static int begin(void **)
{
    char address[32];
    e = evidence_create("n1", NOW_MS);
    for (uint32_t i = 0; i < 5; i++) {
        snprintf(address, sizeof address, "10.0.0.%u:7946", i + 1);
        evidence_place(e, evidence_party(e, names[i]), address, bytes_of_string(i < 3 ? "fra" : "ams"));
        e->parties[i].status = HEARSAY_ALIVE;
    }
    return 0;
}

static int end(void **)
{
    incidents_deinit(&found);
    evidence_destroy(e);
    text_deinit(&said);
    return 0;
}

static void is(const char *name, enum hearsay_status status, int64_t for_ms)
{
    e->parties[evidence_find(e, name)].status = status;
    e->parties[evidence_find(e, name)].since_ms = NOW_MS - for_ms;
}

static void sends(const char *observer, json_t *document)
{
    evidence_read(e, observer, document, NOW_MS);
    json_decref(document);
}

static void reports(const char *observer, const char *id, const char *about)
{
    sends(observer, json_pack("{s:[{s:s, s:s}]}", "problems", "id", id, "about", about));
}

static void saw(const char *observer, const char *word, const char *name, int ago_ms)
{
    sends(observer, json_pack("{s:{s:[[ssiiiis]]}}", "facts", "seen", word, name, ago_ms, ago_ms, 2, 2, ""));
}

/* The sentences of the open incidents, or the conclusion about a member. */
static const char *judge(const char *member)
{
    incidents_deinit(&found);
    text_set(&said, bytes_of("", 0));
    e->focus = member == NULL ? NOBODY : evidence_find(e, member);
    incidents_find(e, &found);
    incidents_select(&found);
    for (size_t i = 0; i < found.count && member == NULL; i++) {
        incident_sentence(e, &found.at[i], &said);
    }
    if (member != NULL) {
        incidents_conclusion(&found, &(struct text){0}, &said);
    }
    return said.data;
}

static void says(const char *member, const char *piece)
{
    if (strstr(judge(member), piece) == NULL) {
        fail_msg("'%s' lacks '%s'", said.data, piece);
    }
}

static void a_wrong_key_needs_an_absent_member_at_that_host(void **)
{
    reports("n2", "wrong-key", "10.0.0.3");
    reports("n4", "wrong-key", "10.9.9.9");
    assert_string_equal(judge(NULL), "");
    is("n3", HEARSAY_FAILED, 5000);
    saw("n1", "refused", "n3", 5000);
    assert_string_equal(judge(NULL), "n3 runs with another key.");
    assert_int_equal(incidents_explain(&found, "member-failed", "n4", "n3"), 0);
    assert_int_equal(incidents_explain(&found, "wrong-key", "n2", "10.0.0.3"), 0);
    assert_int_equal(incidents_explain(&found, "wrong-key", "n4", "10.9.9.9"), -1);
}

static void the_askers_slow_link_explains_a_missing_answer(void **)
{
    evidence_add(e, (struct fact){FACT_LATE, e->asker, evidence_find(e, "n2"), NOW_MS, NOW_MS, 1200, .total = 0});
    e->parties[evidence_find(e, "n3")].reply = REPLY_MISSING;
    says("n3", "The link to n1 is slow");
}

static void a_missing_member_may_have_another_key(void **)
{
    is("n3", HEARSAY_NONE, 0);
    for (uint32_t p = 0; p < 5; p++) {
        evidence_add(e, (struct fact){FACT_STARTED, p, p, NOW_MS - 60000, NOW_MS - 60000, .count = 1});
    }
    evidence_add(e, (struct fact){FACT_MISSED, e->asker, evidence_find(e, "n3"), NOW_MS - 90000, NOW_MS - 90000, .count = 1});
    reports("n2", "wrong-key", "10.0.0.3");

    says("n3", "n3 runs with another key, or a node of another cluster");
}

static void the_proof_is_about_the_missing_member_in_focus(void **)
{
    for (uint32_t p = 0; p < 5; p++) {
        evidence_add(e, (struct fact){FACT_STARTED, p, p, NOW_MS - 60000, NOW_MS - 60000, .count = 1});
    }
    for (uint32_t p = 1; p < 3; p++) {
        is(names[p], HEARSAY_NONE, 0);
        evidence_add(e, (struct fact){FACT_MISSED, e->asker, p, NOW_MS - 90000, NOW_MS - 90000, .count = 1});
    }

    says("n2", "list n2 at");
    says("n3", "list n3 at");
}

static void silences_need_a_proof_and_a_common_time(void **)
{
    is("n4", HEARSAY_FAILED, 600000);
    is("n5", HEARSAY_FAILED, 5000);
    assert_string_equal(judge(NULL), "");
    says("n4", "No member that answered has seen why");
    saw("n1", "timed-out", "n4", 5000);
    saw("n2", "timed-out", "n5", 5000);
    says(NULL, "answer on no path");
    is("n4", HEARSAY_FAILED, 6000);
    says(NULL, "Both members of site ams (n4 and n5) fell silent together");
    assert_int_equal(incidents_explain(&found, "member-failed", "n1", "..."), 0);
}

static void an_earlier_trouble_explains_no_later_one(void **)
{
    saw("n1", "eviction", "n3", 90000);
    saw("n1", "goodbye", "n3", 90000);
    is("n3", HEARSAY_LEFT, 90000);
    says("n3", "n3 was evicted");
    saw("n1", "refused", "n3", 80000);
    saw("n1", "back", "n3", 70000);
    saw("n2", "mute", "n3", 9000);
    is("n3", HEARSAY_FAILED, 8000);
    assert_string_equal(judge(NULL), "n3 is frozen.");
    saw("n2", "removed", "n3", 1000);
    is("n3", HEARSAY_LEFT, 1000);
    says("n3", "n3 was removed");
}

static void bad_paths_blame_their_common_end(void **)
{
    reports("n3", "large-packets-lost", "n1");
    says(NULL, "to n1 and n3 drop");
    reports("n2", "large-packets-lost", "n3");
    says(NULL, "to n3 drops");
    assert_string_equal(judge("n1"), "n1 is well.");
    reports("n1", "large-packets-lost", "n2");
    says("n1", "look at the network");
}

static void a_fault_of_all_hosts_is_not_blamed_on_the_one_that_probes(void **)
{
    for (size_t i = 1; i < 5; i++) {
        reports("n1", "udp-blocked", names[i]);
    }
    says("n1", "Only the paths of n1 were tested");
    reports("n1", "udp-blocked", "");
    reports("n2", "udp-blocked", "");
    says(NULL, "n1 answers over TCP");
    reports("n3", "udp-blocked", "");
    says(NULL, "n1, n2, n3, n4 and n5 answer over TCP");
}

static void a_node_that_refuses_all_and_cannot_join_has_the_wrong_key(void **)
{
    reports("n1", "wrong-label", "10.9.9.9");
    reports("n1", "wrong-key", "10.0.0.2");
    reports("n1", "wrong-key", "10.0.0.3");
    assert_string_equal(judge(NULL), "");
    reports("n1", "not-joined", "");
    is("n2", HEARSAY_FAILED, 5000);
    assert_string_equal(judge(NULL), "n1 runs with another key.");
    assert_int_equal(incidents_explain(&found, "not-joined", "n1", ""), 0);
    assert_int_equal(incidents_explain(&found, "wrong-key", "n1", "10.0.0.3"), 0);
    assert_int_equal(incidents_explain(&found, "member-failed", "n1", "n2"), 0);
}

static void equal_causes_form_one_incident_and_a_member_can_have_two(void **)
{
    reports("n2", "handler-failing", "user:deploy");
    reports("n3", "handler-failing", "user:deploy");
    reports("n3", "disk-full", "");
    assert_string_equal(judge(NULL), "The disk of n3 is full.An event handler keeps failing on n2 and n3.");
    assert_int_equal(incidents_explain(&found, "file-not-saved", "n3", "/data/snapshot"), 0);
    assert_int_equal(incidents_explain(&found, "file-not-saved", "n2", "/data/snapshot"), -1);
}

static void saw_series(const char *observer, const char *word, const char *name, int first_ago_ms, int last_ago_ms, int count, int total)
{
    sends(observer, json_pack("{s:{s:[[ssiiiis]]}}", "facts", "seen", word, name, first_ago_ms, last_ago_ms, count, total, ""));
}

static void connect_tests(enum fact_kind outcome, const char *name, uint32_t count, uint32_t total)
{
    evidence_add(e, (struct fact){outcome, e->asker, evidence_find(e, name), NOW_MS, NOW_MS, count, .total = total});
}

static void a_refusal_names_the_member_only_if_no_stranger_explains_it(void **)
{
    is("n3", HEARSAY_FAILED, 20000);
    saw("n5", "started", "n5", 10000);
    reports("n5", "wrong-label", "10.0.0.3");
    says("n3", "change no label or key");
    saw("n4", "started", "n4", 900000);
    reports("n4", "wrong-label", "10.0.0.3");
    reports("n4", "wrong-label", "10.9.9.9");
    says("n3", "change no label or key");

    is("n3", HEARSAY_LEFT, 20000);
    saw("n1", "goodbye", "n3", 20000);
    assert_string_equal(judge(NULL), "");

    saw("n2", "started", "n2", 900000);
    reports("n2", "wrong-label", "10.0.0.3");
    assert_string_equal(judge(NULL), "n3 runs with another label.");
    says("n3", "no node of another cluster");
}

static void a_successor_at_the_same_address_is_no_conflict(void **)
{
    uint32_t heir = evidence_party(e, "n6");
    evidence_place(e, heir, "10.0.0.3:7946", bytes_of("", 0));
    is("n6", HEARSAY_ALIVE, 12000);
    saw("n6", "started", "n6", 12000);
    is("n3", HEARSAY_ALIVE, 900000);
    assert_string_equal(judge(NULL), "");
    is("n3", HEARSAY_FAILED, 2000);
    saw("n1", "refused", "n3", 2000);
    says("n3", "The member n6 has 10.0.0.3:7946 now");
    saw("n2", "refuted", "n3", 1000);
    assert_string_equal(judge(NULL), "n3 and n6 have the same address.");
}

static void a_connect_test_renews_the_cause_and_keeps_the_history(void **)
{
    is("n3", HEARSAY_FAILED, 600000);
    is("n4", HEARSAY_FAILED, 600000);
    is("n5", HEARSAY_FAILED, 600000);
    saw("n1", "timed-out", "n3", 600000);
    connect_tests(FACT_REFUSED, "n3", 2, 2);
    says("n3", "has come back without the agent");

    saw("n1", "refused", "n4", 600000);
    saw("n1", "refused", "n5", 600000);
    connect_tests(FACT_TIMED_OUT, "n4", 2, 2);
    connect_tests(FACT_TIMED_OUT, "n5", 2, 2);
    says("n4", "The process of n4 had ended before");
    assert_null(strstr(judge(NULL), "partition"));
}

static void a_mute_process_after_a_refusal_is_not_the_frozen_member(void **)
{
    is("n3", HEARSAY_FAILED, 600000);
    saw("n1", "refused", "n3", 600000);
    connect_tests(FACT_MUTE, "n3", 2, 2);
    says("n3", "a process has its address");
}

static void a_loop_that_has_stopped_stays_in_the_proof(void **)
{
    saw_series("n1", "restarted", "n3", 310000, 300000, 5, 5);
    saw("n1", "refused", "n3", 298000);
    is("n3", HEARSAY_FAILED, 298000);
    assert_string_equal(judge(NULL), "The process of n3 is gone.");
    says("n3", "n3 has restarted 5 times within 10 s");
}

static void a_slow_member_absorbs_what_it_causes_until_it_is_calm(void **)
{
    saw_series("n3", "stalled", "n3", 90000, 30000, 20, 50000);
    reports("n3", "cpu-starved", "");
    says("n3", "n3 was frozen, and runs again");

    saw_series("n3", "stalled", "n3", 90000, 2000, 30, 75000);
    reports("n3", "store-differs", "n2");
    reports("n2", "udp-blocked", "n3");
    reports("n3", "clock-differs", "");
    assert_string_equal(judge(NULL), "n3 is slow: its process stands still again and again.");
    assert_int_equal(incidents_explain(&found, "store-differs", "n3", "n2"), 0);
    assert_int_equal(incidents_explain(&found, "store-differs", "n4", "n2"), -1);
    assert_int_equal(incidents_explain(&found, "clock-wrong", "n3", ""), -1);
}

static void a_long_link_that_harms_nothing_is_a_note(void **)
{
    connect_tests(FACT_LATE, "n3", 600, 3);
    says(NULL, "The link to n3 is slow");
    assert_int_equal(found.at[0].weight, WEIGHT_NOTE);
    incidents_drop_notes(&found);
    assert_int_equal(found.count, 0);
    saw("n2", "refuted", "n3", 1000);
    says(NULL, "The link to n3 is slow");
    incidents_drop_notes(&found);
    assert_int_equal(found.count, 1);
    assert_int_equal(found.at[0].weight, WEIGHT_WARNING);
}

static void one_slow_path_has_two_ends_among_serf_agents_too(void **)
{
    connect_tests(FACT_LATE, "n2", 900, 0);
    says("n2", "It may be the link of either");

    connect_tests(FACT_LATE, "n3", 900, 0);
    assert_string_equal(judge(NULL), "The link to n1 is slow: it is saturated, or very long.");
    says("n1", "If a ping to its gateway is quick");
    says("n2", "their links are the slow ones");
    says("n3", "their links are the slow ones");
}

static void a_slow_witness_does_not_take_the_symptoms_of_a_frozen_member(void **)
{
    connect_tests(FACT_LATE, "n3", 900, 0);
    is("n2", HEARSAY_FAILED, 20000);
    connect_tests(FACT_MUTE, "n2", 2, 2);

    says(NULL, "n2 is frozen.");
    assert_int_equal(found.at[incidents_explain(&found, "member-failed", "n1", "n2")].cause, CAUSE_FROZEN);
    assert_int_equal(found.at[incidents_explain(&found, "member-failed", "n1", "n4")].cause, CAUSE_SLOW_LINK);
}

static void a_lone_asker_blames_the_other_host_only_as_one_of_two(void **)
{
    for (size_t i = 2; i < 5; i++) {
        is(names[i], HEARSAY_LEFT, 900000);
    }
    is("n2", HEARSAY_FAILED, 20000);
    connect_tests(FACT_TIMED_OUT, "n2", 2, 2);
    says("n2", "or this host is cut off");
    assert_null(strstr(said.data, "force-leave"));
    connect_tests(FACT_NO_ROUTE, "n2", 1, 1);
    assert_string_equal(judge(NULL), "The host of n1 is cut off from the network.");
}

static void a_lack_of_descriptors_is_no_firewall(void **)
{
    reports("n3", "few-descriptors", "");
    assert_string_equal(judge(NULL), "");
    reports("n2", "tcp-blocked", "n3");
    assert_string_equal(judge(NULL), "n3 lacks file descriptors, so its connections fail.");
}

static void a_missing_member_is_a_warning_for_an_hour(void **state)
{
    static const int uptimes_ms[] = {5000, 60000, 3700000};
    static const size_t counts[] = {0, 1, 1};
    for (size_t round = 0; round < 3; round++) {
        int age_ms = uptimes_ms[round] + 60000;
        for (size_t i = 0; i < 5; i++) {
            saw(names[i], "started", names[i], uptimes_ms[round]);
            sends(names[i], json_pack("{s:{s:i, s:i, s:[[ssi]]}}", "address_book", "age_ms", age_ms, "missing_count", 1, "missing", "n6",
                                      "10.0.0.6:7946", age_ms));
        }
        (void)judge(NULL);
        assert_int_equal(found.count, counts[round]);
        assert_true(round == 0 || found.at[0].weight == (round == 1 ? WEIGHT_WARNING : WEIGHT_NOTE));
        end(state);
        begin(state);
    }
}

static void an_early_verdict_names_its_option(void **)
{
    struct story_record record = {.event = "member-failed", .reason = "host-unreachable", .name = "n2"};
    char sentence[400];

    story_sentence(&record, sentence, sizeof sentence);
    assert_non_null(strstr(sentence, "its host answered neither pings nor TCP connections, so unreachable_ms ended the suspicion early"));
}

static void records_of_older_agents_are_evidence(void **)
{
    struct recall_record records[] = {{{1000, "member-failed", "process-gone", .name = "n3"}, .observer = "n1"},
                                      {{9000, "member-join", "alive-message", .name = "n3"}, .observer = "n1"},
                                      {{20000, "member-failed", "suspicion-timeout", .name = "n3"}, .observer = "n1"}};
    const char *const conclusions[] = {"The process of n3 is gone", "and is back", "n3 has failed. No member"};
    for (size_t i = 0; i < 3; i++) {
        evidence_destroy(e);
        e = recall_as_evidence(&(struct recall){.at = records, .count = i + 1}, "n3", 30000);
        says("n3", conclusions[i]);
    }
}

static void a_goodbye_from_before_a_restart_is_no_accusation(void **)
{
    char sentence[256];
    story_sentence(&(struct story_record){0, "note", "refuted", "n3", .accuser = "n3"}, sentence, sizeof sentence);
    assert_non_null(strstr(sentence, "others listed us as failed or left"));
    story_sentence(&(struct story_record){0, "note", "refuted", "n3", .accuser = "n1"}, sentence, sizeof sentence);
    assert_non_null(strstr(sentence, "we were suspected by n1"));
}

static void any_evidence_gives_a_conclusion_and_incidents_with_members(void **state)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (int round = 0; round < 3000; round++) {
        for (int i = 0; i < round % 60; i++) {
            struct fact f = {.kind = (enum fact_kind)rng_below(&rng, FACT_OTHER), .total = 32};
            f.observer = (uint32_t)rng_below(&rng, 5);
            f.subject = evidence_party(e, names[rng_below(&rng, 6)]);
            f.last_ms = NOW_MS - (int64_t)rng_below(&rng, 40000);
            f.first_ms = f.last_ms - (int64_t)rng_below(&rng, 40000);
            f.count = (uint32_t)rng_below(&rng, 16);
            evidence_add(e, f);
            is(names[f.observer], (enum hearsay_status)rng_below(&rng, HEARSAY_FAILED + 1), NOW_MS - f.last_ms);
        }
        assert_string_not_equal(judge("n3"), "");
        (void)judge(NULL);
        for (size_t i = 0; i < found.count; i++) {
            assert_true(found.at[i].member_count > 0);
        }
        end(state);
        begin(state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_wrong_key_needs_an_absent_member_at_that_host),
        TEST(the_askers_slow_link_explains_a_missing_answer),
        TEST(a_missing_member_may_have_another_key),
        TEST(the_proof_is_about_the_missing_member_in_focus),
        TEST(silences_need_a_proof_and_a_common_time),
        TEST(an_earlier_trouble_explains_no_later_one),
        TEST(bad_paths_blame_their_common_end),
        TEST(a_fault_of_all_hosts_is_not_blamed_on_the_one_that_probes),
        TEST(a_node_that_refuses_all_and_cannot_join_has_the_wrong_key),
        TEST(equal_causes_form_one_incident_and_a_member_can_have_two),
        TEST(a_refusal_names_the_member_only_if_no_stranger_explains_it),
        TEST(a_successor_at_the_same_address_is_no_conflict),
        TEST(a_connect_test_renews_the_cause_and_keeps_the_history),
        TEST(a_mute_process_after_a_refusal_is_not_the_frozen_member),
        TEST(a_loop_that_has_stopped_stays_in_the_proof),
        TEST(a_slow_member_absorbs_what_it_causes_until_it_is_calm),
        TEST(a_long_link_that_harms_nothing_is_a_note),
        TEST(one_slow_path_has_two_ends_among_serf_agents_too),
        TEST(a_slow_witness_does_not_take_the_symptoms_of_a_frozen_member),
        TEST(a_lone_asker_blames_the_other_host_only_as_one_of_two),
        TEST(a_lack_of_descriptors_is_no_firewall),
        TEST(a_missing_member_is_a_warning_for_an_hour),
        TEST(an_early_verdict_names_its_option),
        TEST(records_of_older_agents_are_evidence),
        TEST(a_goodbye_from_before_a_restart_is_no_accusation),
        TEST(any_evidence_gives_a_conclusion_and_incidents_with_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
