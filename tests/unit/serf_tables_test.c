/* SPDX-License-Identifier: MIT
 *
 * What must hold in two tables of src/core/serf: a node's first events, and the search for a missing event.
 */
#include "cells.h"

#include "core/serf/events/event_start.h"
#include "core/serf/history/gap.h"

#define SECOND INT64_C(1000000)

/* ---- a node's first events ---- */

/* The seconds at which a former run joined and stopped, and at which this run starts and meets a member. */
enum { FORMER_JOIN = 20, FORMER_STOP = 40, START = 60, MEETING = 80, NOW = 100 };

#define FORMER_CLOCK 7
#define START_STATES (EVENT_START_SNAPSHOT + 1)
#define EVENTS (START_STATES * NOW * 2 * FORMER_CLOCK)

static struct event_start start_in(enum event_start_state state)
{
    struct event_start start;
    event_start_init(&start, START * SECOND, state >= EVENT_START_JOURNAL ? FORMER_CLOCK : 0);
    event_start_on_downtime(&start, FORMER_STOP * SECOND);
    if (state == EVENT_START_JOURNAL) {
        event_start_on_journal(&start, FORMER_JOIN * SECOND);
    }
    if (state != EVENT_START_ALONE) {
        event_start_on_member(&start, MEETING * SECOND, 0);
    }

    assert_int_equal(start.state, state);
    return start;
}

struct judged_event {
    enum event_start_state state;
    unsigned sent_s, ltime;
    enum event_fate fate;
};

static struct judged_event event_at(unsigned cell)
{
    struct judged_event e;
    e.state = take_coordinate(&cell, START_STATES);
    e.sent_s = take_coordinate(&cell, NOW);
    e.ltime = take_coordinate(&cell, 2 * FORMER_CLOCK);
    NAME_CELL("state %u, sent at %u s, Lamport time %u", e.state, e.sent_s, e.ltime);

    struct event_start start = start_in(e.state);
    e.fate = event_start_judge(&start, &(struct turn){.host_now = NOW * SECOND}, e.sent_s * SECOND, e.ltime);
    return e;
}

static void a_node_gets_the_events_from_its_first_join_on(void **)
{
    for (unsigned cell = 0; cell < EVENTS; cell++) {
        struct judged_event e = event_at(cell);
        MUST(implies(e.state == EVENT_START_ALONE, e.fate != FATE_DELIVER));
        MUST(implies(e.state == EVENT_START_NEWCOMER, (e.fate == FATE_DELIVER) == (e.sent_s >= MEETING)));
        MUST(implies(e.state == EVENT_START_JOURNAL, (e.fate == FATE_DELIVER) == (e.sent_s >= FORMER_JOIN)));
    }
}

static void a_node_with_only_a_clock_gets_what_its_former_run_cannot_have_had(void **)
{
    for (unsigned cell = 0; cell < EVENTS; cell++) {
        struct judged_event e = event_at(cell);
        bool is_surely_new = e.ltime > FORMER_CLOCK || e.sent_s >= START;
        MUST(implies(e.state == EVENT_START_SNAPSHOT, (e.fate == FATE_DELIVER) == is_surely_new));
    }
}

static void only_such_a_node_reports_events_and_only_those_of_its_downtime(void **)
{
    for (unsigned cell = 0; cell < EVENTS; cell++) {
        struct judged_event e = event_at(cell);
        bool was_down = e.state == EVENT_START_SNAPSHOT && e.sent_s > FORMER_STOP;
        MUST(implies(was_down, e.fate != FATE_SKIP));
        MUST(implies(!was_down, e.fate != FATE_REPORT));
    }
}

static void a_clock_of_own_events_is_no_snapshot(void **)
{
    for (unsigned own_events = 0; own_events < 2 * FORMER_CLOCK; own_events++) {
        NAME_CELL("%u own events", own_events);
        struct event_start start;
        event_start_init(&start, 0, FORMER_CLOCK);
        event_start_on_member(&start, SECOND, own_events);
        MUST((start.state == EVENT_START_NEWCOMER) == (own_events >= FORMER_CLOCK));
    }
}

#define PEER_CLOCK 20
#define SYNCS (START_STATES * (NOW - START) * 2)

/* A node after its first state sync. */
struct first_sync {
    struct event_start start;
    struct turn turn;
    unsigned at_s;
    bool replays;
    enum event_merge merge;
};

static struct first_sync sync_at(unsigned cell)
{
    struct first_sync s = {.start = start_in(take_coordinate(&cell, START_STATES))};
    s.at_s = START + take_coordinate(&cell, NOW - START);
    s.replays = take_coordinate(&cell, 2) == 1;
    NAME_CELL("state %u, sync at %u s, replay %d", s.start.state, s.at_s, s.replays);

    s.turn.host_now = s.at_s * (uint64_t)SECOND;
    s.merge = event_start_on_state(&s.start, &s.turn, PEER_CLOCK, s.replays);
    return s;
}

static void only_the_first_state_sync_is_special(void **)
{
    for (unsigned cell = 0; cell < SYNCS; cell++) {
        struct first_sync s = sync_at(cell);
        uint64_t least = s.start.least;
        MUST(event_start_on_state(&s.start, &s.turn, PEER_CLOCK + 1, false) == MERGE_BY_NUMBERS);
        MUST(s.start.least == least);
    }
}

static void a_newcomer_starts_behind_its_first_state_and_others_behind_their_former_run(void **)
{
    for (unsigned cell = 0; cell < SYNCS; cell++) {
        struct first_sync s = sync_at(cell);
        bool has_past = s.start.state >= EVENT_START_JOURNAL;
        uint64_t least = s.start.least;
        MUST(has_past == (s.merge == MERGE_BY_NUMBERS || s.merge == MERGE_MARK_OLD));
        MUST(implies(has_past, least == FORMER_CLOCK + 1));
        MUST(implies(!has_past, least == (s.replays ? 0 : PEER_CLOCK)));
    }
}

/* A later state may hold events that concern the node. */
static void only_a_prompt_state_says_what_is_old(void **)
{
    for (unsigned cell = 0; cell < SYNCS; cell++) {
        struct first_sync s = sync_at(cell);
        MUST(implies(s.start.state == EVENT_START_NEWCOMER, (s.merge == MERGE_START_HERE) == (s.at_s <= MEETING)));
        MUST((s.merge == MERGE_MARK_OLD) == (s.start.state == EVENT_START_SNAPSHOT && s.at_s <= START + 1));
    }
}

/* ---- the search for a missing event ---- */

#define SEARCHES ((GAP_SENDER_GONE + 1) * (GAP_ALL_DROPPED + 1))

struct search {
    enum gap_sender sender;
    enum gap_members members;
    uint64_t patience_us; /* if later events wait behind the gap */
};

static struct search search_at(unsigned cell)
{
    struct search s;
    s.sender = take_coordinate(&cell, GAP_SENDER_GONE + 1);
    s.members = take_coordinate(&cell, GAP_ALL_DROPPED + 1);
    s.patience_us = gap_patience_us(s.sender, s.members, false);
    NAME_CELL("sender %u, members %u", s.sender, s.members);
    return s;
}

static void a_gap_waits_for_ever_only_for_a_sender_that_may_return_and_while_it_holds_nothing_up(void **)
{
    for (unsigned cell = 0; cell < SEARCHES; cell++) {
        struct search s = search_at(cell);
        bool may_return = s.sender == GAP_SENDER_SILENT || s.sender == GAP_SENDER_FAILED;
        MUST(gap_patience_us(s.sender, s.members, true) == (may_return ? GAP_FOREVER : s.patience_us));
        MUST(s.patience_us <= 600 * SECOND);
    }
}

static void more_evidence_never_makes_a_search_longer(void **)
{
    for (unsigned cell = 0; cell < SEARCHES; cell++) {
        struct search s = search_at(cell);
        MUST(s.patience_us >= gap_patience_us(GAP_SENDER_LACKS, s.members, false));
        MUST(s.patience_us <= gap_patience_us(GAP_SENDER_SILENT, s.members, false));
        for (enum gap_members fewer = 0; fewer < s.members; fewer++) {
            MUST(s.patience_us <= gap_patience_us(s.sender, fewer, false));
        }
    }
}

static void a_search_waits_for_those_who_have_not_answered(void **)
{
    for (unsigned cell = 0; cell < SEARCHES; cell++) {
        struct search s = search_at(cell);
        bool is_somebody_silent = s.sender == GAP_SENDER_SILENT || s.members <= GAP_SOME_SILENT;
        MUST(implies(s.members == GAP_NONE_ANSWERED, s.patience_us >= 600 * SECOND)); /* this node may be cut off */
        MUST(implies(s.members != GAP_NONE_ANSWERED, s.patience_us <= 30 * SECOND));
        MUST(is_somebody_silent == (s.patience_us >= 30 * SECOND));
        MUST(implies(s.sender != GAP_SENDER_LACKS, s.patience_us >= 10 * SECOND)); /* restarted members must find the sender */
    }
}

/* Otherwise the message may still be under way. */
static void a_search_ends_at_once_only_if_all_have_dropped_the_message(void **)
{
    for (unsigned cell = 0; cell < SEARCHES; cell++) {
        struct search s = search_at(cell);
        MUST((s.patience_us == 0) == (s.sender == GAP_SENDER_LACKS && s.members == GAP_ALL_DROPPED));
    }
}

#define LONGEST_S 40
#define FRESH_S 5 /* for so long, an answer counts */

static void a_gap_is_given_up_only_after_its_patience_and_on_fresh_answers(void **)
{
    for (unsigned cell = 0; cell < LONGEST_S * LONGEST_S * LONGEST_S; cell++) {
        unsigned rest = cell;
        unsigned patience_s = take_coordinate(&rest, LONGEST_S), age_s = take_coordinate(&rest, LONGEST_S);
        unsigned call_age_s = take_coordinate(&rest, LONGEST_S); /* a call before the search began does not count */
        NAME_CELL("patience %u s, age %u s, last call %u s ago", patience_s, age_s, call_age_s);

        struct gap gap = {.since = (NOW - age_s) * SECOND, .last_call_at = (NOW - call_age_s) * SECOND};
        enum gap_step step = gap_next_step(&gap, NOW * SECOND, patience_s * SECOND, 0);
        bool has_fresh_answers = age_s <= FRESH_S || call_age_s <= FRESH_S;
        bool has_just_called = call_age_s == 0 && age_s > 0;
        MUST((step == GAP_ASK) == (age_s < patience_s || has_just_called));
        MUST(implies(step != GAP_ASK, (step == GAP_GIVE_UP) == has_fresh_answers));
        MUST(gap_next_step(&gap, NOW * SECOND, GAP_FOREVER, 1) == GAP_ASK);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_gets_the_events_from_its_first_join_on),
        cmocka_unit_test(a_node_with_only_a_clock_gets_what_its_former_run_cannot_have_had),
        cmocka_unit_test(only_such_a_node_reports_events_and_only_those_of_its_downtime),
        cmocka_unit_test(a_clock_of_own_events_is_no_snapshot),
        cmocka_unit_test(only_the_first_state_sync_is_special),
        cmocka_unit_test(a_newcomer_starts_behind_its_first_state_and_others_behind_their_former_run),
        cmocka_unit_test(only_a_prompt_state_says_what_is_old),
        cmocka_unit_test(a_gap_waits_for_ever_only_for_a_sender_that_may_return_and_while_it_holds_nothing_up),
        cmocka_unit_test(more_evidence_never_makes_a_search_longer),
        cmocka_unit_test(a_search_waits_for_those_who_have_not_answered),
        cmocka_unit_test(a_search_ends_at_once_only_if_all_have_dropped_the_message),
        cmocka_unit_test(a_gap_is_given_up_only_after_its_patience_and_on_fresh_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
