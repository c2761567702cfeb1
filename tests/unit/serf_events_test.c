/* SPDX-License-Identifier: MIT
 *
 * Lamport clocks and the ring that recognises events: each is delivered once, the too old not at all (serf's handleUserEvent).
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "parts.h"
#include "core/serf/events/events.h"
#include "core/wire/message.h"

#include <stdio.h>

static struct events events;
static struct history history;
static const struct hearsay_address sender = {.bytes = {10, 0, 0, 7}, .port = 7946, .size = 4};

static bool hear(struct parts *p, uint64_t ltime, const char *name, const char *payload)
{
    struct serf_user_event e = {.ltime = ltime, .name = bytes_of_string(name), .payload = bytes_of_string(payload)};
    return events_receive(&events, &p->turn, &e, (struct event_source){.how = HEARSAY_HEARD_RUMOUR, .from = &sender});
}

static hearsay_err send(struct parts *p, const char *name, struct hearsay_bytes payload)
{
    struct serf_user_event e = {.name = bytes_of_string(name), .payload = payload};
    return events_fit(&events, &p->turn, &e) ? events_send(&events, &p->membership, &p->turn, &e) : HEARSAY_ERR_TOO_LARGE;
}

static void begin(struct parts *p)
{
    p->options.extensions = 0; /* these are the events of Serf; the stories have those with numbers */
    events_init(&events, &p->turn, &history);
}

static void a_clock_that_hears_a_time_goes_beyond_it_and_never_back(void **state)
{
    (void)state;
    struct lamport clock = {1};
    lamport_witness(&clock, 1);
    assert_int_equal(clock.time, 2);
    lamport_witness(&clock, 1);
    assert_int_equal(clock.time, 2);
    lamport_witness(&clock, 40);
    assert_int_equal(clock.time, 41);
    lamport_witness(&clock, UINT64_MAX); /* a liar cannot wrap it */
    assert_int_equal(clock.time, 41);
}

static void an_event_is_new_once(void **state)
{
    struct parts *p = *state;
    begin(p);
    assert_true(hear(p, 5, "deploy", "a"));
    assert_false(hear(p, 5, "deploy", "a"));
    assert_true(hear(p, 5, "deploy", "b")); /* same time, other payload */
    assert_true(hear(p, 5, "restart", "a"));
    assert_true(hear(p, 6, "deploy", "a")); /* same event, later */
    assert_int_equal(events.clock.time, 7);
    assert_int_equal(p->counters.drop_event_duplicate, 1);
    events_deinit(&events, &p->memory);
}

static void a_reported_gap_repeats_no_event_of_a_run_without_a_journal(void **state)
{
    struct parts *p = *state;
    struct sketch sketch = {0};
    struct history h;
    uint8_t bytes[100];
    struct writer w = writer_of(bytes, sizeof bytes);
    history_init(&h, HISTORY_EVENTS, &sketch);
    event_start_on_clock(&h.start, &p->turn, 7, 1);
    serf_message_encode(&w, &(struct serf_message){.type = SERF_USER_EVENT, .user_event = {.ltime = 7, .name = bytes_of_string("old")}});
    struct serf_stamp stamp = {.life = 1, .number = 2, .age_ms = 60000, .sender = bytes_of_string("n2")};
    struct history_sender *s = history_add(&h, &p->turn, &stamp, writer_bytes(&w), (struct history_origin){0})->sender;
    history_skip(&h, &p->turn, s, 2, (int64_t)p->turn.host_now, false);
    assert_int_equal(s->next, 3);
    assert_int_equal(p->counters.events_lost, 1);
    assert_int_equal(p->counters.events_in, 0);
    timers_cancel(p->turn.timers, &h.timer);
    history_deinit(&h, &p->memory);
}

static void an_event_older_than_the_ring_is_dropped(void **state)
{
    struct parts *p = *state;
    begin(p);
    assert_true(hear(p, 1000, "deploy", ""));
    assert_int_equal(events.clock.time, 1001);
    assert_false(hear(p, 488, "deploy", "")); /* 1001 - 512 = 489 is the oldest */
    assert_true(hear(p, 489, "deploy", ""));
    assert_int_equal(p->counters.drop_event_old, 1);
    events_deinit(&events, &p->memory);
}

static void a_slot_taken_over_by_a_later_time_forgets_the_earlier(void **state)
{
    struct parts *p = *state;
    begin(p);
    assert_true(hear(p, 3, "deploy", ""));
    assert_true(hear(p, 3 + 512, "deploy", "")); /* the same slot */
    assert_int_equal(events.ring.slots[3].ltime, 515);
    assert_int_equal(events.ring.slots[3].count, 1);
    events_deinit(&events, &p->memory);
}

static void events_from_before_a_former_life_ended_are_not_delivered_again(void **state)
{
    struct parts *p = *state;
    p->options.event_clock = 20;
    begin(p);
    assert_int_equal(events.clock.time, 21);
    assert_false(hear(p, 20, "deploy", ""));
    assert_true(hear(p, 21, "deploy", ""));
    events_deinit(&events, &p->memory);
}

static void a_late_state_brings_no_event_that_may_have_been_skipped(void **state)
{
    struct parts *p = *state;
    struct serf_user_event missed = {.ltime = 3, .name = bytes_of_string("missed")}, later = {.ltime = 9, .name = bytes_of_string("later")};
    struct event_source exchange = {.how = HEARSAY_HEARD_EXCHANGE, .from = &sender};
    history_init(&history, HISTORY_EVENTS, NULL);
    begin(p);
    assert_true(hear(p, 5, "deploy", ""));
    history.skipped_at = ++p->turn.host_now;
    p->turn.host_now += UINT64_C(3600000000);
    assert_true(events_receive(&events, &p->turn, &missed, exchange));
    assert_true(events_receive(&events, &p->turn, &later, exchange));
    events_settle_doubts(&events, &p->turn, 0);
    assert_int_equal(p->counters.drop_event_old, 1);
    assert_int_equal(p->counters.events_in, 2);
    timers_cancel(p->turn.timers, &history.timer);
    events_deinit(&events, &p->memory);
    history = (struct history){0};
}

static void an_event_too_large_is_refused_and_takes_no_time(void **state)
{
    struct parts *p = *state;
    static char payload[513];
    begin(p);
    assert_int_equal(send(p, "e", bytes_of(payload, 512)), HEARSAY_ERR_TOO_LARGE);
    assert_int_equal(send(p, "e", bytes_of(payload, 505)), HEARSAY_ERR_TOO_LARGE); /* encoded */
    assert_int_equal(events.clock.time, 1);
    assert_int_equal(send(p, "e", bytes_of(payload, 400)), HEARSAY_OK);
    assert_int_equal(events.clock.time, 2);
    assert_int_equal(events.flow.queue.count, 0); /* we are alone: there is nobody to tell */
    p->turn.population = 2;
    assert_int_equal(send(p, "e", bytes_of(payload, 400)), HEARSAY_OK);
    assert_int_equal(events.flow.queue.count, 1);
    events_deinit(&events, &p->memory);
}

static void it_is_known_when_an_event_came_and_from_where(void **state)
{
    struct parts *p = *state;
    struct hearsay_hearing h;
    uint64_t position = 0;
    begin(p);
    assert_false(events_next(&events, &position, &h));
    p->turn.host_now = 5000;
    assert_int_equal(send(p, "ours", bytes_of_string("x")), HEARSAY_OK);
    p->turn.host_now = 7000;
    assert_true(hear(p, 9, "theirs", "y"));
    assert_true(hear(p, 9, "another", ""));
    assert_false(hear(p, 9, "theirs", "y")); /* the first time is what counts */
    p->turn.host_now = 9000;
    assert_true(hear(p, 5, "between", ""));
    const struct {
        const char *name;
        uint64_t ltime, at_us;
        enum hearsay_heard how;
    } wanted[] = {{"ours", 1, 5000, HEARSAY_HEARD_OURS}, {"between", 5, 9000, HEARSAY_HEARD_RUMOUR},
                  {"theirs", 9, 7000, HEARSAY_HEARD_RUMOUR}, {"another", 9, 7000, HEARSAY_HEARD_RUMOUR}};
    for (size_t i = 0; i < 4; i++) {
        assert_true(events_next(&events, &position, &h));
        assert_true(bytes_equal(h.name, bytes_of_string(wanted[i].name)));
        assert_int_equal(h.ltime, wanted[i].ltime);
        assert_int_equal(h.at_us, wanted[i].at_us);
        assert_int_equal(h.how, wanted[i].how);
        assert_true(h.how == HEARSAY_HEARD_OURS ? h.from.size == 0 : address_same_place(&h.from, &sender));
    }
    assert_false(events_next(&events, &position, &h));
    assert_true(hear(p, 2000, "much later", "")); /* what is behind the ring now is not told of */
    position = 0;
    assert_true(events_next(&events, &position, &h) && h.ltime == 2000);
    assert_false(events_next(&events, &position, &h));
    events_deinit(&events, &p->memory);
}

static void events_that_never_come_are_counted_when_it_is_too_late_for_them(void **state)
{
    struct parts *p = *state;
    char name[16];
    begin(p);
    assert_true(hear(p, 1000, "first", "")); /* what was before is history */
    for (uint64_t ltime = 1001; ltime < 1600; ltime++) {
        if (ltime % 10 != 0) { /* 1010, 1020 … are lost */
            snprintf(name, sizeof name, "%u", (unsigned)ltime);
            assert_true(hear(p, ltime, name, ""));
        }
    }
    assert_int_equal(p->counters.events_lost, 8); /* up to 1599 + 1 - 512 = 1088 */
    assert_true(hear(p, 1090, "late", ""));
    assert_true(hear(p, 3000, "after a long silence", ""));
    assert_int_equal(p->counters.events_lost, 8 + 50 + 3001 - 512 - 1600); /* 1100 to 1590, and from 1600 on as far as none can come */
    events_deinit(&events, &p->memory);
}

static struct hearsay_bytes message_of(uint8_t room[64], uint64_t ltime, const char *name)
{
    struct writer w = writer_of(room, 64);
    struct serf_message m = {.type = SERF_USER_EVENT, .user_event = {.ltime = ltime, .name = bytes_of_string(name)}};
    writer_u8(&w, MESSAGE_USER);
    serf_message_encode(&w, &m);
    return writer_bytes(&w);
}

static void events_of_a_packet_are_put_in_order_and_nothing_else_moves(void **state)
{
    uint8_t rooms[5][64];
    uint8_t ping[] = {MESSAGE_PING, 1}, other[] = {MESSAGE_USER, SERF_JOIN};
    (void)state;
    struct hearsay_bytes parts[] = {message_of(rooms[0], 9, "c"), bytes_of(ping, 2), message_of(rooms[1], 7, "a"), bytes_of(other, 2),
                                    message_of(rooms[2], 8, "b"), message_of(rooms[3], 7, "a, too")};
    struct hearsay_bytes wanted[] = {parts[2], parts[1], parts[5], parts[3], parts[4], parts[0]};
    events_put_in_order(parts, 6);
    for (size_t i = 0; i < 6; i++) {
        assert_ptr_equal(parts[i].data, wanted[i].data);
        assert_int_equal(parts[i].size, wanted[i].size);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, parts_setup, parts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_clock_that_hears_a_time_goes_beyond_it_and_never_back),
        TEST(an_event_is_new_once),
        TEST(a_reported_gap_repeats_no_event_of_a_run_without_a_journal),
        TEST(a_late_state_brings_no_event_that_may_have_been_skipped),
        TEST(an_event_older_than_the_ring_is_dropped),
        TEST(a_slot_taken_over_by_a_later_time_forgets_the_earlier),
        TEST(events_from_before_a_former_life_ended_are_not_delivered_again),
        TEST(an_event_too_large_is_refused_and_takes_no_time),
        TEST(events_that_never_come_are_counted_when_it_is_too_late_for_them),
        TEST(events_of_a_packet_are_put_in_order_and_nothing_else_moves),
        TEST(it_is_known_when_an_event_came_and_from_where),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
