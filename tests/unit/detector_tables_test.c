/* SPDX-License-Identifier: MIT
 *
 * What must hold in two tables of the detector: the verdict, and the node's own link.
 */
#include "cells.h"

#include "core/detector/verdict/own_link.h"
#include "core/detector/verdict/verdict.h"

/* ---- the verdict ---- */

#define PROBES_MOST 300
#define VERDICTS ((SUSPICION_LEAVING + 1) * (CONNECTIVITY_IN_DOUBT + 1) * PROBES_MOST)

struct suspect {
    enum suspicion_kind kind;
    enum connectivity connectivity;
    unsigned silent_probes;
    bool is_only_silent; /* no move and no goodbye explains its silence */
    bool is_dead;
};

static struct suspect suspect_at(unsigned cell)
{
    struct suspect s;
    s.kind = take_coordinate(&cell, SUSPICION_LEAVING + 1);
    s.connectivity = take_coordinate(&cell, CONNECTIVITY_IN_DOUBT + 1);
    s.silent_probes = take_coordinate(&cell, PROBES_MOST);
    s.is_only_silent = s.kind == SUSPICION_ACCUSED || s.kind == SUSPICION_UNREACHABLE || s.kind == SUSPICION_DECLARED;
    s.is_dead = verdict_is_death(s.kind, s.connectivity, s.silent_probes);
    NAME_CELL("kind %u, connectivity %u, %u silent probes", s.kind, s.connectivity, s.silent_probes);
    return s;
}

static void nobody_dies_without_a_silent_probe_unless_it_has_said_goodbye(void **)
{
    for (unsigned cell = 0; cell < VERDICTS; cell++) {
        struct suspect s = suspect_at(cell);
        MUST(implies(s.silent_probes == 0, s.is_dead == (s.kind == SUSPICION_LEAVING)));
    }
}

static void a_node_that_doubts_its_link_blames_nobody_for_silence(void **)
{
    for (unsigned cell = 0; cell < VERDICTS; cell++) {
        struct suspect s = suspect_at(cell);
        MUST(implies(s.connectivity == CONNECTIVITY_IN_DOUBT && s.is_only_silent, !s.is_dead));
    }
}

static void one_silent_probe_is_enough_if_the_link_works_or_the_silence_is_explained(void **)
{
    for (unsigned cell = 0; cell < VERDICTS; cell++) {
        struct suspect s = suspect_at(cell);
        MUST(implies(s.silent_probes > 0 && (s.connectivity == CONNECTIVITY_CONNECTED || !s.is_only_silent), s.is_dead));
    }
}

static void after_a_cut_a_few_lost_probes_bury_nobody_but_many_do(void **)
{
    for (unsigned cell = 0; cell < VERDICTS; cell++) {
        struct suspect s = suspect_at(cell);
        bool is_healing = s.connectivity == CONNECTIVITY_HEALING && s.is_only_silent;
        MUST(implies(is_healing && s.silent_probes <= 5, !s.is_dead));
        MUST(implies(is_healing && s.silent_probes >= 10, s.is_dead));
        MUST(implies(s.is_dead, verdict_is_death(s.kind, s.connectivity, s.silent_probes + 1)));
    }
}

/* ---- the node's own link ---- */

#define LINK_MOVES ((unsigned)OWN_LINK_STATES * OWN_LINK_INPUTS)

struct link_move {
    enum own_link from;
    enum own_link_input input;
    enum own_link to;
};

static struct link_move link_move_at(unsigned cell)
{
    struct link_move m;
    m.from = take_coordinate(&cell, OWN_LINK_STATES);
    m.input = take_coordinate(&cell, OWN_LINK_INPUTS);
    m.to = own_link_after(m.from, m.input);
    NAME_CELL("state %u, input %u", m.from, m.input);
    return m;
}

static void answers_end_every_doubt_and_nothing_else_ends_an_isolation(void **)
{
    for (unsigned cell = 0; cell < LINK_MOVES; cell++) {
        struct link_move m = link_move_at(cell);
        MUST(implies(m.input == OWN_LINK_ON_HEARD, m.to == OWN_LINK_WELL));
        MUST(implies(own_link_is_isolated(m.from) && m.input != OWN_LINK_ON_HEARD, own_link_is_isolated(m.to)));
    }
}

static void a_node_waits_for_controls_from_its_question_until_they_answer_or_none_is_left(void **)
{
    for (unsigned cell = 0; cell < LINK_MOVES; cell++) {
        struct link_move m = link_move_at(cell);
        bool goes_on = m.input == OWN_LINK_ON_MISSED && own_link_is_asking(m.from);
        MUST(own_link_is_asking(m.to) == (m.input == OWN_LINK_ON_ASKED || goes_on));
    }
}

static void a_miss_counts_if_a_round_was_open_and_is_remembered_through_the_next_question(void **)
{
    for (unsigned cell = 0; cell < LINK_MOVES; cell++) {
        struct link_move m = link_move_at(cell);
        bool misses_now = m.input == OWN_LINK_ON_MISSED && own_link_is_asking(m.from);
        bool missed_before = m.input == OWN_LINK_ON_ASKED && own_link_has_missed(m.from);
        MUST(own_link_has_missed(m.to) == (misses_now || missed_before));
    }
}

static void the_second_miss_in_a_row_isolates_a_node_and_nothing_else_does(void **)
{
    for (unsigned cell = 0; cell < LINK_MOVES; cell++) {
        struct link_move m = link_move_at(cell);
        bool is_second_miss = m.input == OWN_LINK_ON_MISSED && own_link_has_missed(m.from);
        MUST(implies(!own_link_is_isolated(m.from), own_link_is_isolated(m.to) == is_second_miss));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_dies_without_a_silent_probe_unless_it_has_said_goodbye),
        cmocka_unit_test(a_node_that_doubts_its_link_blames_nobody_for_silence),
        cmocka_unit_test(one_silent_probe_is_enough_if_the_link_works_or_the_silence_is_explained),
        cmocka_unit_test(after_a_cut_a_few_lost_probes_bury_nobody_but_many_do),
        cmocka_unit_test(answers_end_every_doubt_and_nothing_else_ends_an_isolation),
        cmocka_unit_test(a_node_waits_for_controls_from_its_question_until_they_answer_or_none_is_left),
        cmocka_unit_test(a_miss_counts_if_a_round_was_open_and_is_remembered_through_the_next_question),
        cmocka_unit_test(the_second_miss_in_a_row_isolates_a_node_and_nothing_else_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
