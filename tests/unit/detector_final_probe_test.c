/* SPDX-License-Identifier: MIT
 *
 * The final probe and the controls: who is declared dead, and who is not, whatever others say.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "parts.h"
#include "core/detector/verdict/final_probe.h"

#include <stdio.h>

enum { ALIVE = MESSAGE_STATE_ALIVE, SUSPECT = MESSAGE_STATE_SUSPECT, DEAD = MESSAGE_STATE_DEAD };

static void many(struct parts *p, unsigned count)
{
    char name[16];
    for (unsigned i = 1; i < count; i++) {
        snprintf(name, sizeof name, "m%u", i);
        parts_alive(p, name, 1);
    }
}

static struct suspicion *suspicion_of(struct parts *p, const char *name)
{
    return suspicion_find(&p->membership.suspicions, members_find(&p->membership.members, bytes_of_string(name)));
}

/* Lets time pass in steps of 50 ms. The controls answer, or nobody does. */
static void wait_ms(struct parts *p, unsigned ms, bool controls_answer)
{
    for (unsigned waited = 0; waited < ms; waited += 50) {
        const struct timer *due;
        parts_advance(p, 50000);
        while ((due = timers_due(&p->timers, p->turn.now)) != NULL) {
            if (due->kind == TIMER_SUSPICION) {
                final_probe_on_timer(&p->detector, &p->turn, due->number);
            }
        }
        for (uint32_t i = 0; controls_answer && i < p->detector.isolation.controls.count; i++) {
            (void)isolation_on_ack(&p->detector, &p->turn, p->detector.isolation.controls.first_sequence + i);
        }
        if (waited % 1000 == 0) {
            isolation_on_round(&p->detector, &p->turn);
        }
    }
}

static void who_is_silent_is_dead_when_the_suspicion_ends(void **state)
{
    struct parts *p = *state;
    many(p, 3);
    parts_suspect(p, "m1", 1, "m2");
    wait_ms(p, 3900, true);
    assert_int_equal(parts_member(p, "m1")->state, SUSPECT);
    wait_ms(p, 100, true);
    assert_int_equal(parts_member(p, "m1")->state, DEAD);
}

static void who_answers_the_final_probe_lives(void **state)
{
    struct parts *p = *state;
    many(p, 3);
    parts_suspect(p, "m1", 1, "m2");
    wait_ms(p, 3600, true);
    (void)parts_take_types(p, NULL, 0);
    p->change_count = 0;
    assert_true(final_probe_on_ack(&p->detector, &p->turn, suspicion_of(p, "m1")->timer.number, suspicion_of(p, "m1")->sequence));
    assert_int_equal(parts_member(p, "m1")->state, ALIVE);
    assert_int_equal(p->changes[0], MEMBERS_CLEARED);
    assert_int_equal(parts_take_types(p, NULL, 0), 0);
}

static void a_foreign_verdict_counts_after_silence_and_is_not_told_before(void **state)
{
    struct parts *p = *state;
    many(p, 10);
    (void)parts_take_types(p, NULL, 0);
    parts_dead(p, "m1", 1, "m2");
    assert_int_equal(parts_member(p, "m1")->state, SUSPECT);
    assert_int_equal(parts_take_types(p, NULL, 0), 0);
    wait_ms(p, 250, true);
    parts_dead(p, "m1", 1, "m3");
    assert_int_equal(parts_member(p, "m1")->state, SUSPECT);
    wait_ms(p, 150, true);
    assert_int_equal(parts_member(p, "m1")->state, DEAD);
    uint8_t told;
    assert_int_equal(parts_take_types(p, &told, 1), 1);
    assert_int_equal(told, MESSAGE_DEAD);
}

static void one_liar_kills_nobody_who_answers(void **state)
{
    struct parts *p = *state;
    static const uint32_t incarnations[] = {1, 2, 1000, UINT32_MAX - 1, UINT32_MAX};
    many(p, 10);
    for (unsigned i = 0; i < 5; i++) {
        parts_dead(p, "m1", incarnations[i], "m2");
        parts_suspect(p, "m1", incarnations[i], "m3");
        parts_suspect(p, "m1", incarnations[i], "m4");
        wait_ms(p, 100, true);
        const struct suspicion *s = suspicion_of(p, "m1");
        if (s != NULL) {
            (void)final_probe_on_ack(&p->detector, &p->turn, members_find(&p->membership.members, bytes_of_string("m1")), s->sequence);
        }
        assert_int_equal(parts_member(p, "m1")->state, ALIVE);
    }
    uint32_t reached = parts_member(p, "m1")->incarnation;
    assert_true(reached < 100000);
    parts_alive(p, "m1", reached + 1); /* and its next denial is believed */
    assert_int_equal(parts_member(p, "m1")->incarnation, reached + 1);
}

static void suspected_by_three(struct parts *p)
{
    many(p, 10);
    parts_suspect(p, "m1", 1, "m2");
    parts_suspect(p, "m1", 1, "m3");
    parts_suspect(p, "m1", 1, "m4");
}

static void whom_nobody_answers_keeps_its_verdict_back_but_not_for_ever(void **state)
{
    struct parts *p = *state;
    suspected_by_three(p);
    wait_ms(p, 13000, false);
    assert_int_equal(parts_member(p, "m1")->state, SUSPECT);
    assert_true(isolation_holds(&p->detector.isolation));
    wait_ms(p, 7000, false);
    assert_int_equal(parts_member(p, "m1")->state, DEAD);
}

static void who_is_accused_but_not_answered_declares_nobody_dead(void **state)
{
    struct parts *p = *state;
    suspected_by_three(p);
    for (unsigned i = 0; i < 10; i++) {
        parts_suspect(p, "me", 1, "m5");
        wait_ms(p, 10000, false);
        assert_int_equal(parts_member(p, "m1")->state, SUSPECT);
    }
    wait_ms(p, 20000, false);
    assert_int_equal(parts_member(p, "m1")->state, DEAD);
}

static void whoever_hears_again_decides_again(void **state)
{
    struct parts *p = *state;
    suspected_by_three(p);
    wait_ms(p, 10000, false);
    assert_true(isolation_holds(&p->detector.isolation));
    wait_ms(p, 2000, true);
    assert_true(!isolation_holds(&p->detector.isolation));
    assert_int_equal(parts_member(p, "m1")->state, DEAD);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, parts_setup, parts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(who_is_silent_is_dead_when_the_suspicion_ends),
        TEST(who_answers_the_final_probe_lives),
        TEST(a_foreign_verdict_counts_after_silence_and_is_not_told_before),
        TEST(one_liar_kills_nobody_who_answers),
        TEST(whom_nobody_answers_keeps_its_verdict_back_but_not_for_ever),
        TEST(who_is_accused_but_not_answered_declares_nobody_dead),
        TEST(whoever_hears_again_decides_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
