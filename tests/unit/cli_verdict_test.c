/* SPDX-License-Identifier: MIT
 *
 * What `hearsay why` concludes from the memories of a cluster, written by hand: troubles that follow each other are told apart, and nodes
 * are counted once.
 */
#include "common/explain/recall.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

static struct recall_record records[64];
static char observers[3][256] = {"n1", "n2", "n3"};
static struct recall recall;
static char verdict[2048];

static int begin(void **state)
{
    (void)state;
    recall = (struct recall){.at = records, .observers = observers, .observer_count = 3};
    return 0;
}

static struct story_record *say(uint64_t at_ms, const char *observer, const char *event, const char *reason)
{
    struct recall_record *one = &records[recall.count++];
    *one = (struct recall_record){.record.at_ms = at_ms};
    snprintf(one->observer, sizeof one->observer, "%s", observer);
    snprintf(one->record.name, sizeof one->record.name, "n3");
    snprintf(one->record.event, sizeof one->record.event, "%s", event);
    snprintf(one->record.reason, sizeof one->record.reason, "%s", reason);
    return &one->record;
}

/* Both others accuse n3 twice, find its stream so, and declare it failed. */
static void break_down(uint64_t at_ms, const char *stream)
{
    for (int i = 0; i < 4; i++) {
        struct story_record *s = say(at_ms + (uint64_t)i, i % 2 == 0 ? "n1" : "n2", i == 0 ? "member-suspect" : "note", "probe-failed");
        strcpy(s->direct, "silent");
        strcpy(s->stream, stream);
    }
    say(at_ms + 3000, "n1", "member-failed", "suspicion-timeout");
    say(at_ms + 3001, "n2", "member-failed", "suspicion-timeout");
}

static void come_back(uint64_t at_ms)
{
    say(at_ms, "n1", "member-join", "alive-message");
    say(at_ms + 40, "n2", "member-join", "alive-message");
}

static const char *judge(void)
{
    recall_verdict(&recall, "n3", verdict, sizeof verdict);
    return verdict;
}

#define SAYS(words) assert_non_null(strstr(judge(), words))
#define SAYS_NOT(words) assert_null(strstr(judge(), words))

static void a_cut_after_a_crash_is_a_cut(void **state)
{
    (void)state;
    break_down(10000, "refused");
    come_back(20000);
    break_down(30000, "timeout");
    come_back(40000);
    SAYS("n3 was silent on every path to 2 nodes");
    SAYS("2 nodes declared it failed; it is back");
    SAYS("the timeline has 1 earlier");
    SAYS_NOT("process was gone");
}

static void a_probe_that_fails_late_joins_no_incidents(void **state)
{
    (void)state;
    break_down(10000, "refused");
    come_back(20000);
    say(20700, "n2", "note", "probe-failed")->waited_ms = 1000;
    say(21900, "n1", "note", "probe-failed")->waited_ms = 2000;
    break_down(30000, "timeout");
    SAYS("n3 was silent on every path to 2 nodes");
    SAYS("the timeline has 1 earlier");
}

static void two_crashes_count_each_node_once(void **state)
{
    (void)state;
    recall.observer_count = 2;
    break_down(10000, "refused");
    come_back(20000);
    break_down(30000, "refused");
    SAYS("process was gone. 2 of 2 nodes declared it failed, and it has not come back");
    SAYS("A firewall that rejects connections looks the same");
}

static void a_pause_that_was_denied_does_not_explain_a_later_crash(void **state)
{
    (void)state;
    say(10000, "n1", "member-suspect", "probe-failed");
    say(12000, "n3", "note", "paused")->own_pause_ms = 4000;
    say(12001, "n1", "member-alive", "refuted");
    SAYS("n3 was frozen for 4 s");
    break_down(60000, "refused");
    SAYS("process was gone");
    SAYS_NOT("frozen");
}

static void late_news_of_one_failure_are_no_second_one(void **state)
{
    (void)state;
    break_down(10000, "refused");
    say(14000, "n1", "member-join", "alive-message");
    say(14300, "n2", "member-failed", "declared-dead");
    say(14600, "n2", "member-join", "alive-message");
    SAYS("2 nodes declared it failed; it is back");
    SAYS_NOT("earlier");
}

/* `hearsay why --local`: n1's own record. */
static void one_node_keeps_a_crash_and_a_later_cut_apart(void **state)
{
    struct story_record own[64];
    size_t count = 0;
    (void)state;
    break_down(10000, "refused");
    come_back(20000);
    break_down(30000, "silent");
    for (size_t i = 0; i < recall.count; i++) {
        if (strcmp(records[i].observer, "n1") == 0) {
            own[count++] = records[i].record;
        }
    }
    story_diagnosis(own, count, verdict, sizeof verdict);
    assert_non_null(strstr(verdict, "n3 is considered failed"));
    assert_null(strstr(verdict, "process is gone"));
    while (strcmp(own[count - 1].event, "member-join") != 0) {
        count--;
    }
    story_diagnosis(own, count - 1, verdict, sizeof verdict);
    assert_non_null(strstr(verdict, "process is gone"));
}

static void an_old_refusal_does_not_outweigh_silent_probes(void **state)
{
    (void)state;
    struct story_record *old = say(10000, "n2", "note", "probe-failed");
    strcpy(old->direct, "silent");
    strcpy(old->stream, "refused");
    break_down(20000, "silent");
    SAYS("n3 was silent on every path");
    SAYS_NOT("refused");
}

static void a_change_of_address_is_no_name_conflict(void **state)
{
    (void)state;
    say(100000, "n1", "conflict", "alive-message");
    say(100000, "n1", "member-suspect", "name-reclaimed");
    SAYS("Two nodes claim");
    say(100500, "n1", "member-failed", "name-reclaimed");
    say(101000, "n1", "member-join", "name-reclaimed");
    SAYS("n3 moved to another address");
    say(104000, "n2", "conflict", "alive-message"); /* a late rumour of the old address */
    SAYS_NOT("Two nodes claim");
    say(200000, "n2", "conflict", "alive-message");
    SAYS("Two nodes claim");
}

static void a_goodbye_from_before_a_restart_is_no_accusation(void **state)
{
    (void)state;
    struct story_record *own = say(1000, "n3", "note", "refuted");
    strcpy(own->accuser, "n3");
    story_sentence(own, verdict, sizeof verdict);
    assert_non_null(strstr(verdict, "others listed us as failed or left"));
    SAYS("n3 is well");
    strcpy(own->accuser, "n1");
    story_sentence(own, verdict, sizeof verdict);
    assert_non_null(strstr(verdict, "we were suspected by n1"));
}

static void a_leave_intent_names_no_author(void **state)
{
    (void)state;
    story_sentence(say(10000, "n1", "note", "leave-intent"), verdict, sizeof verdict);
    assert_non_null(strstr(verdict, "force-leave"));
    SAYS("it is still a member");
    say(12000, "n1", "member-leave", "process-gone");
    SAYS("it ended while it was leaving, or force-leave");
    say(12001, "n2", "member-leave", "leave-intent"); /* n2 hears late of the same announcement */
    SAYS("it ended while it was leaving, or force-leave");
}

static void a_leave_after_the_failure_was_forced(void **state)
{
    (void)state;
    break_down(10000, "refused");
    say(20000, "n1", "member-leave", "leave-intent");
    say(20001, "n2", "member-leave", "leave-intent");
    SAYS("n3 was removed with force-leave");
}

static void a_failed_probe_that_lowers_the_health_of_most_is_not_their_fault(void **state)
{
    (void)state;
    break_down(10000, "silent");
    for (size_t i = 0; i < recall.count; i++) {
        records[i].record.own_health = 3;
    }
    SAYS("n3 was silent on every path to 2 nodes");
    recall.observer_count = 20;
    SAYS("had problems themselves");
}

static void fail_probe(uint64_t at_ms, const char *stream)
{
    struct story_record *s = say(at_ms, "n1", "note", "probe-failed");
    strcpy(s->direct, "silent");
    strcpy(s->stream, stream);
}

static void refused_datagrams_explain_no_silent_stream(void **state)
{
    (void)state;
    fail_probe(10000, "answered");
    say(12000, "n3", "problem", "send-refused");
    assert_ptr_equal(strstr(judge(), "n3 has the problem send-refused"), verdict);
    strcpy(records[0].record.stream, "silent");
    SAYS("Only n1 could not reach n3: look at the path between the two. n3 has the problem send-refused");
}

static void a_pause_of_the_accuser_counts_only_just_before_a_probe(void **state)
{
    (void)state;
    fail_probe(10000, "silent");
    say(13000, "n1", "note", "paused")->own_pause_ms = 2000;
    SAYS("Only n1 could not reach n3");
    fail_probe(20000, "silent");
    SAYS("Only n1 could not reach n3");
    records[2].record.at_ms = 14000;
    SAYS("n1 suspected n3 after a pause of 2.0 s");
}

static void a_member_that_does_not_answer_is_not_well(void **state)
{
    (void)state;
    come_back(10000);
    SAYS("n3 is well");
    recall.is_silent = true;
    SAYS("n3 does not answer");
}

static void relays_are_named_until_a_direct_answer_or_a_failure(void **state)
{
    (void)state;
    strcpy(say(1000, "n1", "note", "relayed")->direct, "silent");
    strcpy(say(2000, "n2", "note", "relayed")->direct, "silent");
    recall.is_silent = true;
    recall_verdict(&recall, "n3", verdict, sizeof verdict);
    assert_ptr_equal(strstr(verdict, "n3 is alive, but answers n1, n2 only through relays."), verdict);
    say(3000, "n1", "note", "answered");
    recall_verdict(&recall, "n3", verdict, sizeof verdict);
    assert_non_null(strstr(verdict, "answers n2 only through relays."));
    break_down(10000, "silent");
    recall_verdict(&recall, "n3", verdict, sizeof verdict);
    assert_null(strstr(verdict, "only through relays"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(relays_are_named_until_a_direct_answer_or_a_failure, begin),
        cmocka_unit_test_setup(a_cut_after_a_crash_is_a_cut, begin),
        cmocka_unit_test_setup(a_probe_that_fails_late_joins_no_incidents, begin),
        cmocka_unit_test_setup(two_crashes_count_each_node_once, begin),
        cmocka_unit_test_setup(a_pause_that_was_denied_does_not_explain_a_later_crash, begin),
        cmocka_unit_test_setup(late_news_of_one_failure_are_no_second_one, begin),
        cmocka_unit_test_setup(one_node_keeps_a_crash_and_a_later_cut_apart, begin),
        cmocka_unit_test_setup(an_old_refusal_does_not_outweigh_silent_probes, begin),
        cmocka_unit_test_setup(a_change_of_address_is_no_name_conflict, begin),
        cmocka_unit_test_setup(a_goodbye_from_before_a_restart_is_no_accusation, begin),
        cmocka_unit_test_setup(a_leave_intent_names_no_author, begin),
        cmocka_unit_test_setup(a_leave_after_the_failure_was_forced, begin),
        cmocka_unit_test_setup(a_failed_probe_that_lowers_the_health_of_most_is_not_their_fault, begin),
        cmocka_unit_test_setup(refused_datagrams_explain_no_silent_stream, begin),
        cmocka_unit_test_setup(a_pause_of_the_accuser_counts_only_just_before_a_probe, begin),
        cmocka_unit_test_setup(a_member_that_does_not_answer_is_not_well, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
