/* SPDX-License-Identifier: MIT
 *
 * The connection check, with the sockets and the witnesses played by the test: who is declared dead, and who is not.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "parts.h"
#include "core/detector/early/connection_check.h"
#include "core/detector/early/watch_ring.h"

#include <stdio.h>
#include <stdlib.h>

enum { ALIVE = MESSAGE_STATE_ALIVE, DEAD = MESSAGE_STATE_DEAD };
enum { MEMBERS = 8, GRACE_MS = 1000 };

struct world {
    struct parts parts;
    struct connection_checks checks;
    uint32_t victim;            /* slot */
    uint32_t streams;           /* connections so far; the newest has this number */
    struct hearsay_cause cause; /* of the last death */
};

static uint32_t connect_stream(struct detector *d, struct turn *turn, uint32_t slot, uint32_t patience_ms)
{
    struct world *w = d->context;
    (void)turn, (void)patience_ms;
    assert_string_equal(members_name(d->members, slot), "m1");
    return ++w->streams;
}

static bool is_never_held(void *context, uint32_t slot)
{
    (void)context, (void)slot;
    return false;
}

static void on_change(void *context, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause,
                      const struct hearsay_address *other_address)
{
    struct world *w = context;
    (void)turn, (void)slot, (void)other_address;
    if (change == MEMBERS_DIED) {
        w->cause = *cause;
    }
}

/* Eight others that can watch; m1 is the one in question, and was reached before. */
static int setup(void **state)
{
    struct world *w = calloc(1, sizeof *w);
    if (w == NULL) {
        return -1;
    }
    parts_init(&w->parts);
    struct members *m = &w->parts.membership.members;
    for (unsigned i = 1; i <= MEMBERS; i++) {
        char name[16];
        snprintf(name, sizeof name, "m%u", i);
        parts_alive(&w->parts, name, 1);
        members_at(m, members_find(m, bytes_of_string(name)))->can_watch = true;
    }
    m->on_change = on_change;
    m->context = w;
    w->victim = members_find(m, bytes_of_string("m1"));
    w->parts.detector.connect = connect_stream;
    w->parts.detector.context = w;
    w->checks = (struct connection_checks){.detector = &w->parts.detector, .is_held = is_never_held};
    connection_check_note(&w->checks, &w->parts.turn, w->victim, CHECK_TRIED | CHECK_REACHED);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    connection_checks_deinit(&w->checks, &w->parts.turn);
    bool is_clean = parts_deinit(&w->parts);
    free(w);
    return is_clean ? 0 : -1;
}

static void wait_ms(struct world *w, unsigned ms)
{
    for (unsigned waited = 0; waited < ms; waited++) {
        const struct timer *due;
        parts_advance(&w->parts, 1000);
        while ((due = timers_due(&w->parts.timers, w->parts.turn.now)) != NULL) {
            if (due->kind == TIMER_WATCH) {
                connection_check_on_timer(&w->checks, &w->parts.turn, due->number);
            }
        }
    }
}

static void refuse(struct world *w)
{
    connection_check_on_refused(&w->checks, &w->parts.turn, w->streams);
    wait_ms(w, w->parts.options.watch_answer_ms);
}

/* Refused, and refused again after the grace: now the witnesses are asked. */
static void refuse_until_witnesses_are_asked(struct world *w)
{
    connection_check_begin(&w->checks, &w->parts.turn, w->victim, GRACE_MS);
    refuse(w);
    wait_ms(w, GRACE_MS);
    assert_int_equal(w->streams, 2);
    refuse(w);
    assert_int_equal(parts_member(&w->parts, "m1")->state, ALIVE);
}

/* All who were asked say this, and the last of them says that. */
static void witnesses_say(struct world *w, uint32_t what, uint32_t last)
{
    const struct members *m = &w->parts.membership.members;
    struct message_ack ack = {.sequence = w->parts.detector.pings.next_sequence};
    uint32_t slots[RING_MOST], count = watch_ring_watchers(m, w->victim, connection_check_watchers(&w->parts.turn) + 1, slots), left = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (slots[i] != m->self && left < connection_check_watchers(&w->parts.turn)) {
            slots[left++] = slots[i];
        }
    }
    assert_int_equal(left, connection_check_watchers(&w->parts.turn));
    for (uint32_t i = 0; i < left; i++) {
        ack.abilities = HEARSAY_WIRE_VERSION | (i + 1 == left ? last : what);
        assert_true(connection_check_on_ack(&w->checks, &w->parts.turn, &ack, &members_at(m, slots[i])->identity->address));
    }
}

static void who_refuses_all_is_gone(void **state)
{
    struct world *w = *state;
    refuse_until_witnesses_are_asked(w);
    witnesses_say(w, WATCH_SAYS_REFUSED, WATCH_SAYS_REFUSED);
    assert_int_equal(parts_member(&w->parts, "m1")->state, DEAD);
    assert_int_equal(w->cause.reason, HEARSAY_BECAUSE_GONE);
    assert_int_equal(w->cause.probe.nacks, connection_check_watchers(&w->parts.turn));
    assert_in_range(w->cause.probe.waited_ms, GRACE_MS, GRACE_MS + 100);
}

static void one_success_vetoes(void **state)
{
    struct world *w = *state;
    refuse_until_witnesses_are_asked(w);
    witnesses_say(w, WATCH_SAYS_REFUSED, 0);
    wait_ms(w, 10000);
    assert_int_equal(parts_member(&w->parts, "m1")->state, ALIVE);
}

static void who_cannot_say_is_no_witness(void **state)
{
    struct world *w = *state;
    refuse_until_witnesses_are_asked(w);
    witnesses_say(w, WATCH_CANNOT_SAY, WATCH_CANNOT_SAY);
    wait_ms(w, w->parts.options.watch_answer_ms);
    assert_int_equal(parts_member(&w->parts, "m1")->state, ALIVE);
}

static void a_reset_is_no_refusal(void **state)
{
    struct world *w = *state;
    connection_check_begin(&w->checks, &w->parts.turn, w->victim, 0);
    connection_check_on_closed(&w->checks, &w->parts.turn, w->streams);
    wait_ms(w, 10000);
    assert_int_equal(w->streams, 3);      /* packets may have been lost */
    assert_int_equal(w->checks.count, 0); /* it is left to the suspicion timers */
    assert_int_equal(parts_member(&w->parts, "m1")->state, ALIVE);
}

static void a_connection_that_times_out_is_no_refusal(void **state)
{
    struct world *w = *state;
    connection_check_begin(&w->checks, &w->parts.turn, w->victim, 0);
    wait_ms(w, 10000);
    assert_int_equal(w->streams, 3); /* packets may have been lost */
    assert_int_equal(w->checks.count, 0);
    assert_int_equal(parts_member(&w->parts, "m1")->state, ALIVE);
}

static void who_is_back_within_the_grace_is_not_reported(void **state)
{
    struct world *w = *state;
    connection_check_begin(&w->checks, &w->parts.turn, w->victim, GRACE_MS);
    refuse(w);
    wait_ms(w, GRACE_MS);
    assert_int_equal(w->streams, 2);
    connection_check_on_connected(&w->checks, &w->parts.turn, w->streams);
    wait_ms(w, 10000);
    assert_int_equal(parts_member(&w->parts, "m1")->state, ALIVE);
    assert_int_equal(w->cause.reason, HEARSAY_BECAUSE_UNKNOWN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(who_refuses_all_is_gone),
        TEST(one_success_vetoes),
        TEST(who_cannot_say_is_no_witness),
        TEST(a_reset_is_no_refusal),
        TEST(a_connection_that_times_out_is_no_refusal),
        TEST(who_is_back_within_the_grace_is_not_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
