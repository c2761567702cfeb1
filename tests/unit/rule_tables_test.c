/* SPDX-License-Identifier: MIT
 *
 * The tables that ARCHITECTURE.md names: a node's first events, the search for a missing event, the peers of the store, and the verdict.
 */
#include "core/detector/verdict.h"
#include "core/replication/peer_sync.h"
#include "core/serf/event_start.h"
#include "core/serf/gap.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SECOND INT64_C(1000000)

/* The former run joined at 20 s, had the Lamport time 7 and stopped at 40 s. This one starts at 60 s and meets a member at 80 s. */
static struct event_start start_in(enum event_start_state state)
{
    struct event_start start;
    event_start_init(&start, 60 * SECOND, state >= EVENT_START_JOURNAL ? 7 : 0);
    event_start_on_downtime(&start, 40 * SECOND);
    if (state == EVENT_START_JOURNAL) {
        event_start_on_journal(&start, 20 * SECOND);
    }
    if (state != EVENT_START_ALONE) {
        event_start_on_member(&start, 80 * SECOND, 0);
    }
    assert_int_equal(start.state, state);
    return start;
}

static void the_state_decides_which_events_concern_a_node(void **context)
{
    /* Deliver, skip or report what was sent at 10, 30, 50, 70 and 90 s, with the Lamport times 7 and 8. */
    static const char *const fates[][2] = {[EVENT_START_ALONE] = {"sssss", "sssss"},
                                           [EVENT_START_NEWCOMER] = {"ssssd", "ssssd"},
                                           [EVENT_START_JOURNAL] = {"sdddd", "sdddd"},
                                           [EVENT_START_SNAPSHOT] = {"ssrdd", "ddddd"}};
    const struct turn turn = {.host_now = 100 * SECOND};
    (void)context;
    for (unsigned state = 0; state <= EVENT_START_SNAPSHOT; state++) {
        struct event_start start = start_in(state);
        for (unsigned i = 0; i < 10; i++) {
            assert_int_equal("dsr"[event_start_judge(&start, &turn, (10 + i / 2 * 20) * SECOND, 7 + i % 2)], fates[state][i % 2][i / 2]);
        }
    }
}

static void only_the_first_state_is_special(void **context)
{
    static const struct {
        enum event_start_state state;
        uint32_t at_s;
        bool replays;
        enum event_merge merge;
        uint64_t least;
    } rows[] = {{EVENT_START_NEWCOMER, 80, false, MERGE_START_HERE, 20}, {EVENT_START_NEWCOMER, 80, true, MERGE_START_HERE, 0},
                {EVENT_START_NEWCOMER, 81, false, MERGE_TAKE, 20},       {EVENT_START_JOURNAL, 80, false, MERGE_BY_NUMBERS, 8},
                {EVENT_START_SNAPSHOT, 61, false, MERGE_MARK_OLD, 8},    {EVENT_START_SNAPSHOT, 62, false, MERGE_BY_NUMBERS, 8}};
    (void)context;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct turn turn = {.host_now = rows[i].at_s * (uint64_t)SECOND};
        struct event_start start = start_in(rows[i].state);
        assert_int_equal(event_start_on_state(&start, &turn, 20, rows[i].replays), rows[i].merge);
        assert_int_equal(event_start_on_state(&start, &turn, 30, false), MERGE_BY_NUMBERS);
        assert_int_equal(event_start_least(&start), rows[i].least);
    }
}

static void a_clock_of_own_events_is_no_snapshot(void **context)
{
    struct event_start start;
    (void)context;
    event_start_init(&start, 0, 7);
    event_start_on_member(&start, SECOND, 7);
    assert_int_equal(start.state, EVENT_START_NEWCOMER);
}

static void a_gap_waits_for_a_sender_that_may_return(void **context)
{
    static const unsigned seconds[][4] = {{600, 30, 3, 0}, {600, 30, 30, 30}, {600, 30, 10, 10}, {600, 30, 10, 10}};
    (void)context;
    for (unsigned sender = 0; sender <= GAP_SENDER_GONE; sender++) {
        for (unsigned members = 0; members <= GAP_ALL_DROPPED; members++) {
            assert_int_equal(gap_patience_us(sender, members, false), seconds[sender][members] * (uint64_t)SECOND);
            assert_int_equal(gap_patience_us(sender, members, true) == GAP_FOREVER,
                             sender == GAP_SENDER_SILENT || sender == GAP_SENDER_FAILED);
        }
    }
}

static void a_gap_is_given_up_only_on_fresh_answers(void **context)
{
    static const struct {
        uint64_t since, last_call_at, now, patience; /* in seconds */
        enum gap_step step;
    } rows[] = {{1, 0, 1, 0, GAP_GIVE_UP},      {1, 0, 3, 3, GAP_ASK},         {1, 0, 4, 3, GAP_GIVE_UP}, {1, 0, 9, 0, GAP_CALL_LAST},
                {1, 0, 30, 30, GAP_ASK},        {1, 0, 31, 30, GAP_CALL_LAST}, {1, 31, 31, 30, GAP_ASK},  {1, 31, 32, 30, GAP_GIVE_UP},
                {1, 31, 40, 30, GAP_CALL_LAST}, {32, 31, 33, 30, GAP_ASK}};
    (void)context;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct gap gap = {.since = rows[i].since * SECOND, .last_call_at = rows[i].last_call_at * SECOND};
        assert_int_equal(gap_next_step(&gap, rows[i].now * SECOND, rows[i].patience * SECOND, 0), rows[i].step);
        assert_int_equal(gap_next_step(&gap, rows[i].now * SECOND, GAP_FOREVER, 1), GAP_ASK);
    }
}

static void each_input_moves_a_peer(void **context)
{
    static const char letters[] = "AUMKYS-"; /* asked, undated, matched, skewed, younger, synced, absent */
    static const char *const after[PEER_INPUTS] = {
        [PEER_ON_UP] = "AAAAAAA",        [PEER_ON_GONE] = "-------",     [PEER_ON_BEACON] = "UUMKYSM", [PEER_ON_SKEW] = "KKKKKKK",
        [PEER_ON_SAME_DATE] = "YYSYYSS", [PEER_ON_NEW_DATE] = "YYYYYYY", [PEER_ON_EQUAL] = "MMMSSS-",  [PEER_ON_CLOCK_JUMP] = "AUMKUM-"};
    (void)context;
    for (unsigned input = 0; input < PEER_INPUTS; input++) {
        for (unsigned state = 0; state < PEER_OLDER; state++) {
            assert_int_equal(letters[peer_sync_after(state, input)], after[input][state]);
        }
    }
}

static void completeness_follows_from_the_state_of_a_peer(void **context)
{
    static const char letters[] = {
        [HEARSAY_STORE_COMPLETE] = '.', [HEARSAY_STORE_BEHIND] = 'b', [HEARSAY_STORE_CHECKING] = 'c', [HEARSAY_STORE_LACKING] = 'L'};
    static const struct {
        enum store_confidence confidence;
        enum peer_surplus surplus;
        enum peer_wait wait;
        const char *by_state;
    } rows[] = {{CONFIDENCE_STARTING, SURPLUS_NONE, WAIT_ANSWER_DUE, "ccccc..c"},
                {CONFIDENCE_STARTING, SURPLUS_NONE, WAIT_REPAIR_DUE, "cc.cc..c"},
                {CONFIDENCE_UNSURE, SURPLUS_NONE, WAIT_REPAIR_DUE, ".c.c...c"},
                {CONFIDENCE_SURE, SURPLUS_NONE, WAIT_ANSWER_DUE, ".......c"},
                {CONFIDENCE_SURE, SURPLUS_FEW, WAIT_REPAIR_DUE, "bbbbbbbc"},
                {CONFIDENCE_SURE, SURPLUS_FEW, WAIT_OVER, "........"},
                {CONFIDENCE_SURE, SURPLUS_MANY, WAIT_OVER, "LL.LL..L"}};
    (void)context;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (unsigned state = 0; state <= PEER_OLDER; state++) {
            assert_int_equal(letters[peer_sync_verdict(state, rows[i].confidence, rows[i].surplus, rows[i].wait)], rows[i].by_state[state]);
        }
    }
}

static void a_death_needs_so_many_silent_probes(void **context)
{
    static const uint32_t needed[][3] = {[SUSPICION_ACCUSED] = {1, 6, UINT32_MAX},
                                         [SUSPICION_DECLARED] = {1, 6, UINT32_MAX},
                                         [SUSPICION_MOVED] = {1, 1, 1},
                                         [SUSPICION_LEAVING] = {0, 0, 0}};
    (void)context;
    for (unsigned kind = 0; kind <= SUSPICION_LEAVING; kind++) {
        for (unsigned connectivity = 0; connectivity <= CONNECTIVITY_IN_DOUBT; connectivity++) {
            for (uint32_t probes = 0; probes < 300; probes++) {
                assert_int_equal(verdict_is_death(kind, connectivity, probes), probes >= needed[kind][connectivity]);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_state_decides_which_events_concern_a_node), cmocka_unit_test(only_the_first_state_is_special),
        cmocka_unit_test(a_clock_of_own_events_is_no_snapshot),          cmocka_unit_test(a_gap_waits_for_a_sender_that_may_return),
        cmocka_unit_test(a_gap_is_given_up_only_on_fresh_answers),       cmocka_unit_test(each_input_moves_a_peer),
        cmocka_unit_test(completeness_follows_from_the_state_of_a_peer), cmocka_unit_test(a_death_needs_so_many_silent_probes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
