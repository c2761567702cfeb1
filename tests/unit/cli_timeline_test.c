/* SPDX-License-Identifier: MIT
 *
 * The timeline of `hearsay why` tells each piece of evidence once, at any size of the cluster, and keeps separate troubles apart.
 */
#include "cli/why/timeline.h"
#include "cli/base/wrap.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define LINES_MAX 36
#define UNWRAPPED 1000
#define SILENCE .direct = "silent", .stream = "silent"

static struct recall_record records[6000];
static struct recall recall = {.at = records};
static struct text out;
static const char *prefix;

static void begin(const char *names)
{
    recall.count = 0;
    prefix = names;
}

/* Each observer has heard it from another neighbour. */
static void add(unsigned observer, struct story_record record)
{
    struct recall_record *one = &records[recall.count++];
    *one = (struct recall_record){.record = record, .place = SIZE_MAX - recall.count};
    snprintf(one->observer, sizeof one->observer, "%s%u", prefix, observer);
    snprintf(one->record.accuser, sizeof record.accuser, "%s%u", prefix, observer + 1);
    snprintf(one->record.name, sizeof record.name, "%s", strcmp(record.reason, "paused") == 0 ? "observer" : "victim");
}
#define ADD(observer, at, what, ...) add(observer, (struct story_record){.at_ms = (at), .event = {what}, .reason = __VA_ARGS__})

static void tell(int width)
{
    text_clear(&out);
    recall_finish(&recall, "victim");
    timeline_write(&out, &recall, "victim", width, LINES_MAX);
}

static void assert_told(int wanted, const char *words)
{
    int count = 0;
    for (const char *at = out.data; (at = strstr(at, words)) != NULL; at++) {
        count++;
    }
    if (count != wanted) {
        fail_msg("'%s' appears %d times in:\n%s", words, count, out.data);
    }
}

static void fall_silent(unsigned size)
{
    const uint64_t at = 10000000;
    ADD(0, at, "note", "probe-failed", SILENCE, .own_health = 1);
    ADD(0, at, "member-suspect", "probe-failed", SILENCE, .own_health = 1);
    ADD(0, at + 20000, "member-failed", "suspicion-timeout", SILENCE, .timer_max_ms = 1);
    for (unsigned n = 1; n <= 5; n++) {
        ADD(n, at + n * 2000ull, "note", "probe-failed", SILENCE, .waited_ms = 1000 + n);
    }

    for (unsigned n = 1; n < size; n++) {
        ADD(n, n * 5000ull, "member-join", "gossip");
        ADD(n, n * 5000ull + 1, "note", "paused", .own_pause_ms = n == 7 ? 9000 : n);
        ADD(n, at + n * 3ull, "member-suspect", "declared-dead");
        ADD(n, at + 4000 + n, "note", "confirmed");
        ADD(n, at + 20000 + n * 3ull, "member-failed", "declared-dead", .timer_max_ms = 1, .timer_ran_ms = n);
    }
}

static void each_piece_of_evidence_is_told_once(void **)
{
    for (unsigned size = 10; size <= 1000; size *= 10) {
        begin("n");
        fall_silent(size);
        tell(UNWRAPPED);

        assert_told(8, "\n");
        assert_told(1, "no direct answer");
        assert_told(1, "5 more probes failed");
        assert_told(1, "to refute");
        assert_told(1, "Lifeguard score 1");
        assert_told(1, "n7 was paused for 9000 ms");
    }
    assert_told(1, "so we probe it (also n2, n3, n4 and 995 more, within 3s)");
}

static void long_names_fit_too(void **)
{
    begin("worker.eu-central-1.compute.internal-");
    fall_silent(1000);
    tell(80);

    assert_true(wrap_count_lines(&out) <= LINES_MAX);
    for (const char *line = out.data; *line != '\0'; line += strcspn(line, "\n") + 1) {
        assert_true(strcspn(line, "\n") <= 80);
    }
}

/* The refutation reaches the first observers before the suspicion reaches the last. Each time, others are the observers. */
static void flap(unsigned times)
{
    begin("n");
    for (unsigned i = 0; i < times; i++) {
        for (unsigned n = 0; n < 20; n++) {
            ADD(20 * i + n, i * 60000ull + n * 50ull, "member-suspect", "gossip");
            ADD(20 * i + n, i * 60000ull + n * 50ull + 200, "member-alive", "refuted", .incarnation = i + 1);
        }
    }
    tell(UNWRAPPED);
}

static void each_trouble_has_its_own_entries_and_the_oldest_give_way(void **)
{
    flap(3);
    assert_told(3, "suspected");
    assert_told(6, "\n");

    flap(50);
    assert_told(LINES_MAX, "\n");
    assert_told(1, "65 earlier entries are left out");
    assert_told(1, "incarnation 50");
}

static void a_probe_that_fails_in_another_way_is_new_evidence(void **)
{
    begin("n");
    ADD(1, 0, "member-suspect", "probe-failed", SILENCE);
    ADD(2, 100, "note", "probe-failed", .direct = "silent", .stream = "refused");
    tell(UNWRAPPED);

    assert_told(1, "  n1 says:  suspected by us");
    assert_told(1, "  n2 says:  our probe failed");
    assert_told(1, "no answer over TCP");
    assert_told(1, "TCP refused");
}

static void an_observer_suspects_before_its_own_verdict(void **)
{
    begin("n");
    ADD(1, 5000, "member-failed", "refused");
    for (unsigned n = 2; n < 20; n++) {
        ADD(n, 5000, "member-suspect", "declared-dead");
        ADD(n, 5000, "member-failed", "refused");
    }
    tell(UNWRAPPED);

    assert_told(3, "\n");
    assert_true(strstr(out.data, "suspected") < strstr(out.data, "(also"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_piece_of_evidence_is_told_once),
        cmocka_unit_test(long_names_fit_too),
        cmocka_unit_test(each_trouble_has_its_own_entries_and_the_oldest_give_way),
        cmocka_unit_test(a_probe_that_fails_in_another_way_is_new_evidence),
        cmocka_unit_test(an_observer_suspects_before_its_own_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
