/* SPDX-License-Identifier: MIT
 *
 * Which events wait while a node catches up, for how long, and in which order they go on.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/handlers/late_events.h"
#include "common/text.h"

static struct late_events late;
static struct text told;
static uint64_t last_age_ms;
static uint64_t recovery_end_ms;
static bool has_just_resumed;

static uint64_t return_ms;

static void deliver(void *, const struct hearsay_event *event)
{
    text_printf(&told, "%s%s", told.size == 0 ? "" : " ", event->name == nullptr ? hearsay_event_text(event->type) : event->name);
    last_age_ms = event->age_us / 1000;
}

static uint64_t recovered_at(void *)
{
    return recovery_end_ms;
}

static bool was_frozen(void *)
{
    return has_just_resumed;
}

static uint64_t returned_at(void *)
{
    return return_ms;
}

static int set_up(void **)
{
    late = (struct late_events){
        .period_ms = 3000, .quiet_ms = 1000, .self = "self", .deliver = deliver, .recovered_at = recovered_at, .was_frozen = was_frozen};
    late.returned_at = returned_at;
    has_just_resumed = false;
    return_ms = 0;
    recovery_end_ms = 0;
    return 0;
}

static int tear_down(void **)
{
    late_events_deinit(&late);
    text_deinit(&told);
    return 0;
}

static struct hearsay_event event_of(const char *from, const char *name, uint64_t age_ms, uint64_t ltime)
{
    return (struct hearsay_event){
        .type = HEARSAY_USER_EVENT, .from = from, .name = name, .life = 3, .age_us = age_ms * 1000, .ltime = ltime};
}

static void arrive(uint64_t now_ms, struct hearsay_event event)
{
    late_events_take(&late, &event, now_ms);
}

static void expect(const char *text)
{
    assert_string_equal(told.size == 0 ? "" : told.data, text);
    text_clear(&told);
}

static void fresh_events_and_our_own_pass(void **)
{
    arrive(10, event_of("a", "fresh", 499, 1));
    recovery_end_ms = 10;
    arrive(10, event_of("self", "own", 9000, 2));

    expect("fresh own");
    assert_int_equal(late_events_due_ms(&late), 0);
}

static void a_node_that_has_lost_packets_holds_fresh_events_too(void **)
{
    recovery_end_ms = 700;
    arrive(10, event_of("a", "fresh", 0, 1));

    expect("");
    assert_int_equal(late_events_due_ms(&late), 1700);
}

static struct hearsay_event large_event(const char *name, uint64_t age_ms)
{
    return (struct hearsay_event){.type = HEARSAY_USER_EVENT, .from = "a", .name = name, .life = 2, .age_us = age_ms * 1000};
}

static void only_events_with_numbers_wait(void **)
{
    arrive(10, event_of("a", "late", 9000, 1));
    arrive(10, (struct hearsay_event){.type = HEARSAY_USER_EVENT, .name = "serfs"});
    arrive(10, (struct hearsay_event){.type = HEARSAY_MEMBER_JOIN});

    expect("serfs member-join");
}

static void a_large_event_is_late_only_if_it_was_sent_before_the_return(void **)
{
    return_ms = 50000;
    arrive(60000, event_of("a", "small", 9000, 1));
    arrive(60000, large_event("slow", 9000));
    expect("slow");

    arrive(60000, large_event("missed", 11000));
    arrive(60000, large_event("fresh", 0));
    expect("");

    late_events_release(&late, 61000);
    expect("missed small fresh");
}

static void large_payloads_end_the_wait(void **)
{
    static const uint8_t payload[1 << 20];
    struct hearsay_event event = large_event("large", 0);
    event.payload = (struct hearsay_bytes){payload, sizeof payload};

    recovery_end_ms = 10;
    for (size_t bytes = 0; bytes < LATE_BYTES_MAX; bytes += sizeof payload) {
        expect("");
        arrive(10, event);
    }
    assert_int_equal(late_events_due_ms(&late), 0);
}

static void without_a_period_only_the_order_makes_an_event_wait(void **)
{
    arrive(10, event_of("a", "one", 9000, 1));
    late.period_ms = 0;
    arrive(20, event_of("a", "two", 9000, 2));
    assert_int_equal(late_events_due_ms(&late), 10);

    late_events_release(&late, 20);
    arrive(30, event_of("a", "three", 9000, 3));
    expect("one two three");
}

static void only_late_events_prolong_the_wait_and_only_up_to_the_period(void **)
{
    late.period_ms = late.quiet_ms = 60000; /* long coalescing is not meant for these events */
    arrive(100, event_of("a", "late", 500, 1));
    arrive(900, event_of("a", "fresh", 0, 2));
    assert_int_equal(late_events_due_ms(&late), 1100);

    arrive(1000, event_of("a", "late", 500, 3));
    assert_int_equal(late_events_due_ms(&late), 2000);
    arrive(2500, event_of("a", "late", 500, 4));
    assert_int_equal(late_events_due_ms(&late), 3100);
    expect("");

    late_events_release(&late, 3100);
    expect("late fresh late late");
    assert_int_equal(last_age_ms, 1100);
    assert_int_equal(late_events_due_ms(&late), 0);
}

/* The clock of the loop may be younger than the events, and the Lamport time of b lags. */
static void senders_are_merged_in_the_order_of_sending(void **)
{
    arrive(10, event_of("a", "v2", 7000, 50));
    arrive(10, event_of("a", "v4", 3000, 51));
    arrive(800, event_of("b", "v1", 9000, 1));
    arrive(800, event_of("b", "v3", 5000, 2));
    arrive(900, event_of("self", "v5", 0, 52));

    late_events_release(&late, 1800);
    expect("v1 v2 v3 v4 v5");
}

/* v1 has lain in the socket, and seems fresh. Repair brings the next three with their true ages: a has restarted before v2, and the
 * Lamport time of c lags. */
static void events_from_the_socket_of_a_frozen_process_are_not_the_newest(void **)
{
    has_just_resumed = true;
    recovery_end_ms = 1010;
    struct hearsay_event v2 = event_of("a", "v2", 7000, 51);
    v2.life = 5;

    arrive(10, event_of("a", "v1", 1, 50));
    arrive(20, event_of("b", "v3", 5000, 53));
    arrive(20, v2);
    arrive(20, event_of("c", "v4", 3000, 52));
    arrive(30, event_of("b", "v5", 1, 54));

    late_events_release(&late, 2010);
    expect("v1 v2 v3 v4 v5");
}

static void lamport_times_order_events_that_are_close(void **)
{
    arrive(10, event_of("a", "v2", 7100, 2));
    arrive(10, event_of("b", "v1", 7000, 1));

    late_events_release(&late, 1010);
    expect("v1 v2");
}

static void nothing_overtakes_an_event_of_its_own_sender(void **)
{
    arrive(10, event_of("a", "one", 1000, 9));
    arrive(10, (struct hearsay_event){.type = HEARSAY_EVENTS_MISSED, .from = "a", .life = 3});
    arrive(10, event_of("a", "two", 9000, 1));

    late_events_release(&late, 1010);
    expect("one events-missed two");
}

static void arrive_from_life(uint64_t life, const char *name, uint64_t age_ms)
{
    struct hearsay_event event = event_of("a", name, age_ms, 1);
    event.life = life;
    arrive(10, event);
}

static void the_lives_of_a_sender_are_sorted_unless_they_are_close(void **)
{
    arrive_from_life(7, "v5", 3000);
    arrive_from_life(3, "v1", 9000);
    arrive_from_life(5, "v4", 5000);
    arrive_from_life(3, "v2", 8000);
    arrive_from_life(9, "v6", 3400);
    arrive(10, event_of("b", "v3", 7000, 1));

    late_events_release(&late, 1010);
    expect("v1 v2 v3 v4 v5 v6");
}

static void an_event_of_the_journal_waits_however_young_it_is(void **)
{
    struct hearsay_event event = event_of("a", "kept", 0, 1);
    late_events_resume(&late, &event, 10);

    expect("");
    assert_int_equal(late_events_due_ms(&late), 1010);
}

static void a_flood_goes_on_early(void **)
{
    for (uint32_t i = 0; i < LATE_EVENTS_MAX; i++) {
        assert_int_equal(told.size, 0);
        arrive(10, event_of(i % 2 == 0 ? "a" : "b", "x", 9000, i + 1));
    }

    assert_int_equal(told.size, 2 * LATE_EVENTS_MAX - 1);
    assert_int_equal(late_events_due_ms(&late), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main()
{
    const struct CMUnitTest tests[] = {
        TEST(fresh_events_and_our_own_pass),
        TEST(a_node_that_has_lost_packets_holds_fresh_events_too),
        TEST(only_events_with_numbers_wait),
        TEST(a_large_event_is_late_only_if_it_was_sent_before_the_return),
        TEST(large_payloads_end_the_wait),
        TEST(without_a_period_only_the_order_makes_an_event_wait),
        TEST(only_late_events_prolong_the_wait_and_only_up_to_the_period),
        TEST(senders_are_merged_in_the_order_of_sending),
        TEST(events_from_the_socket_of_a_frozen_process_are_not_the_newest),
        TEST(lamport_times_order_events_that_are_close),
        TEST(nothing_overtakes_an_event_of_its_own_sender),
        TEST(the_lives_of_a_sender_are_sorted_unless_they_are_close),
        TEST(an_event_of_the_journal_waits_however_young_it_is),
        TEST(a_flood_goes_on_early),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
