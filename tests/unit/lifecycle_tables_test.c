/* SPDX-License-Identifier: MIT
 *
 * What must hold in the tables of doc/reference/cluster.md: transitions, permissions, admission, the verdict of a trial, and what folders
 * claim.
 */
#include "cells.h"

#include "common/folder_claim.h"
#include "core/lifecycle/admission.h"
#include "core/lifecycle/belonging.h"

/* ---- transitions ---- */

#define MOVES ((unsigned)PHASE_COUNT * PHASE_INPUTS)

struct move {
    enum phase from;
    enum phase_input input;
    enum phase to;
};

static struct move move_at(unsigned cell)
{
    struct move m;
    m.from = take_coordinate(&cell, PHASE_COUNT);
    m.input = take_coordinate(&cell, PHASE_INPUTS);
    m.to = phase_after(m.from, m.input);
    NAME_CELL("phase %u, input %u", m.from, m.input);
    return m;
}

static bool is_evicted(enum phase phase)
{
    return phase == PHASE_EVICTING || phase == PHASE_EVICTED;
}

static bool is_staying(enum phase phase)
{
    return phase != PHASE_LEAVING && !is_evicted(phase);
}

/* It has not met its cluster yet. */
static bool is_outside(enum phase phase)
{
    return is_staying(phase) && phase != PHASE_MEMBER && phase != PHASE_DISPLACED;
}

static void no_input_leads_out_of_leaving_or_an_eviction(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        MUST(implies(m.from == PHASE_LEAVING || m.from == PHASE_EVICTED, m.to == m.from));
        MUST(implies(m.from == PHASE_EVICTING, is_evicted(m.to)));
    }
}

static void a_node_goes_exactly_when_it_is_told_to(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        MUST(implies(is_staying(m.from), (m.to == PHASE_LEAVING) == (m.input == ON_LEAVE)));
        MUST(implies(is_staying(m.from), is_evicted(m.to) == (m.input == ON_EVICTION)));
    }
}

static void an_evicted_node_says_goodbye_before_it_falls_silent(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        bool falls_silent = phase_is_silent(m.to) && !phase_is_silent(m.from);
        MUST(falls_silent == (m.from == PHASE_EVICTING && m.input == ON_GOODBYE_DONE));
    }
}

static void a_repeated_input_changes_nothing(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        MUST(phase_after(m.to, m.input) == m.to);
    }
}

static void a_node_becomes_a_member_by_a_meeting_unless_it_waits_for_its_name(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        MUST(implies(is_outside(m.from), (m.to == PHASE_MEMBER) == (m.input == ON_MEETING)));
        MUST(implies(m.from == PHASE_DISPLACED, (m.to == PHASE_MEMBER) == (m.input == ON_NAME_FREE)));
    }
}

static void only_a_living_namesake_displaces_a_member(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        bool is_name_taken = m.input == ON_NAME_GIVEN || m.input == ON_NAME_HELD;
        MUST(implies(is_outside(m.from), (m.to == PHASE_DISPLACED) == is_name_taken));
        MUST(implies(m.from == PHASE_MEMBER, (m.to == PHASE_DISPLACED) == (m.input == ON_NAME_GIVEN)));
    }
}

static void a_node_that_has_met_its_cluster_is_never_refused_and_never_joins_anew(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        MUST(implies(m.from == PHASE_MEMBER && m.input != ON_WAKING, !is_outside(m.to)));
        MUST(implies(m.from == PHASE_DISPLACED && m.input != ON_NOBODY, !is_outside(m.to)));
    }
}

static void an_objection_refuses_a_node_until_it_meets_its_own_cluster(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        bool is_refused = m.from == PHASE_REFUSED || m.input == ON_OBJECTION;
        MUST(implies(is_outside(m.from) && is_outside(m.to), (m.to == PHASE_REFUSED) == is_refused));
        MUST(implies(is_outside(m.from) && m.input == ON_OBJECTION, is_outside(m.to)));
    }
}

static void a_node_waits_for_others_from_its_join_until_nobody_is_left(void **)
{
    for (unsigned cell = 0; cell < MOVES; cell++) {
        struct move m = move_at(cell);
        MUST(implies(m.from == PHASE_ALONE, (m.to == PHASE_JOINING) == (m.input == ON_JOIN)));
        MUST(implies(phase_state(m.from) == HEARSAY_STATE_JOINING, (m.to == PHASE_ALONE) == (m.input == ON_NOBODY)));
    }
}

/* ---- permissions ---- */

static bool may(enum phase phase, enum hearsay_action action)
{
    NAME_CELL("phase %u, action %u", phase, action);
    return phase_check(phase, action) == HEARSAY_OK;
}

static void an_evicted_node_never_sends_nor_does_anything_else(void **)
{
    for (enum phase phase = 0; phase < PHASE_COUNT; phase++) {
        for (enum hearsay_action action = 0; action <= HEARSAY_ACTION_SERVE; action++) {
            MUST(implies(may(phase, action), !is_evicted(phase)));
        }
        MUST(phase_is_silent(phase) == (phase_state(phase) == HEARSAY_STATE_EVICTED));
    }
}

static void a_ready_node_may_do_everything_and_any_other_says_why_it_is_not_ready(void **)
{
    for (enum phase phase = 0; phase < PHASE_COUNT; phase++) {
        bool is_ready = may(phase, HEARSAY_ACTION_SERVE);
        MUST(is_ready == (phase == PHASE_ALONE || phase == PHASE_MEMBER));
        MUST(is_ready == (phase_why_unready(phase) == NULL));

        for (enum hearsay_action action = 0; action <= HEARSAY_ACTION_SERVE; action++) {
            MUST(implies(is_ready, may(phase, action)));
        }
    }
}

static void a_joining_node_works_but_denies_nothing(void **)
{
    for (enum phase phase = 0; phase < PHASE_COUNT; phase++) {
        for (enum hearsay_action action = 0; action <= HEARSAY_ACTION_SERVE; action++) {
            bool needs_the_whole_truth = action == HEARSAY_ACTION_DENY || action == HEARSAY_ACTION_SERVE;
            MUST(implies(phase_state(phase) == HEARSAY_STATE_JOINING, may(phase, action) == !needs_the_whole_truth));
        }
    }
}

/* It must still be able to join its own cluster. */
static void a_refused_node_only_reads_and_announces_itself(void **)
{
    for (enum hearsay_action action = 0; action <= HEARSAY_ACTION_SERVE; action++) {
        MUST(may(PHASE_REFUSED, action) == (action == HEARSAY_ACTION_READ || action == HEARSAY_ACTION_ANNOUNCE));
    }
}

/* Programs hand their data over after the leave. */
static void a_leaving_node_still_answers_and_sends_but_changes_nothing(void **)
{
    for (enum hearsay_action action = 0; action < HEARSAY_ACTION_SERVE; action++) {
        bool is_change = action == HEARSAY_ACTION_WRITE || action == HEARSAY_ACTION_ANNOUNCE;
        MUST(may(PHASE_LEAVING, action) == !is_change);
    }
}

/* ---- admission ---- */

#define VISITS (PHASE_COUNT * 2 * SENDERS * ADMIT_MESSAGES)

struct visit {
    enum phase phase;
    enum admission_sender sender;
    enum admission_message message;
    enum admission admission;
    bool is_closed;  /* the receiver is on trial or evicted */
    bool is_refused; /* it is on trial, and has heard an objection */
    bool is_served;  /* the node answers the message, or accepts it */
};

static struct visit visit_at(unsigned cell)
{
    struct visit v;
    bool is_on_trial = take_coordinate(&cell, 2) == 1;
    v.phase = take_coordinate(&cell, PHASE_COUNT);
    v.sender = take_coordinate(&cell, SENDERS);
    v.message = take_coordinate(&cell, ADMIT_MESSAGES);
    NAME_CELL("phase %u, trial %d, sender %u, message %u", v.phase, is_on_trial, v.sender, v.message);

    v.admission = admission_of(v.phase, is_on_trial, v.sender, v.message);
    v.is_closed = is_on_trial || v.phase == PHASE_EVICTED;
    v.is_refused = is_on_trial && v.phase == PHASE_REFUSED;
    v.is_served = v.admission == ADMISSION_ANSWER || v.admission == ADMISSION_ACCEPT;
    return v;
}

static void a_node_on_trial_or_evicted_believes_nothing_and_answers_only_plain_pings(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        MUST(implies(v.is_closed, v.admission != ADMISSION_ACCEPT));
        MUST(implies(v.is_closed && v.is_served, v.message == ADMIT_PING));
    }
}

static void any_other_node_believes_its_members(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        MUST(implies(!v.is_closed && v.sender == SENDER_MEMBER, v.admission == ADMISSION_ACCEPT));
    }
}

/* The rumours follow the part that names the stranger. To skip only that part would let them in. */
static void the_rumours_of_a_stranger_are_never_accepted(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        bool names_a_stranger = v.message != ADMIT_OTHER && v.sender != SENDER_MEMBER && v.sender != SENDER_NAMELESS;
        bool ends_the_datagram = v.admission == ADMISSION_DROP || v.admission == ADMISSION_ANSWER;
        MUST(implies(!v.is_closed && names_a_stranger, ends_the_datagram));
    }
}

/* Serf and memberlist send no marks. */
static void what_names_no_sender_is_believed_but_a_mark_must_name_a_member(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        bool names_nobody = v.message == ADMIT_OTHER || (v.sender == SENDER_NAMELESS && v.message != ADMIT_MARK);
        MUST(implies(!v.is_closed && names_nobody, v.admission == ADMISSION_ACCEPT));
        MUST(implies(v.message == ADMIT_MARK && v.is_served, v.sender == SENDER_MEMBER));
    }
}

static void an_inspector_always_gets_an_ack(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        MUST(implies(v.sender == SENDER_NAMELESS && v.message == ADMIT_PING, v.is_served));
    }
}

/* An ack would refute the suspicion of a member that had our address before. */
static void a_possible_newcomer_is_answered_unless_it_accuses_us(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        bool is_request = v.message == ADMIT_PING || v.message == ADMIT_INDIRECT_PING;
        MUST(implies(!v.is_closed && v.sender == SENDER_UNKNOWN && is_request, v.is_served));
        MUST(implies(v.sender == SENDER_UNKNOWN && v.message == ADMIT_ACCUSING_PING, !v.is_served));
    }
}

/* It would otherwise declare a node dead that it can reach. */
static void a_sender_that_knows_our_life_is_answered_even_if_it_accuses_us(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        MUST(implies(!v.is_closed && v.sender == SENDER_ACQUAINTED && v.message != ADMIT_MARK, v.is_served));
    }
}

static void another_cluster_gets_no_ack_that_keeps_its_lost_member_alive(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        MUST(implies(!v.is_closed && v.sender == SENDER_FOREIGN && v.message != ADMIT_OTHER, !v.is_served));
        MUST(implies(v.is_refused && v.sender != SENDER_NAMELESS, !v.is_served));
    }
}

/* It knows no members yet, so any prober may be of its own cluster. */
static void a_node_on_trial_answers_every_ping_until_it_is_refused(void **)
{
    for (unsigned cell = 0; cell < VISITS; cell++) {
        struct visit v = visit_at(cell);
        bool is_waiting = v.is_closed && !v.is_refused && v.phase != PHASE_EVICTED;
        MUST(implies(is_waiting && v.message == ADMIT_PING, v.is_served));
    }
}

/* ---- the trial ---- */

enum { NO_ID, OUR_ID, OTHER_ID, IDS };

#define HEARINGS ((HEARSAY_TRIAL_FIRST + 1) * (HEARSAY_DATA_REKEYED + 1) * 2 * IDS * 2 * 2 * (TRIAL_REQUEST + 1))

struct hearing {
    struct belonging ours;
    struct message_push_pull_header peer;
    enum trial_source source;
    enum trial_verdict verdict;
    bool is_confirmed;    /* by a peer that has our id, and is not on trial itself */
    bool is_contradicted; /* by another id. For a rekeyed node, a fresh peer has none */
    bool is_undecided;    /* the node is on trial, and the peer does neither */
};

static struct hearing hearing_at(unsigned cell)
{
    struct hearing h = {.ours.cluster.id.number = OUR_ID};
    h.ours.cluster.belonging = take_coordinate(&cell, HEARSAY_TRIAL_FIRST + 1);
    h.ours.holds = take_coordinate(&cell, HEARSAY_DATA_REKEYED + 1);
    h.ours.cluster.objection = take_coordinate(&cell, 2) == 1 ? "objected" : NULL;
    h.peer.cluster = take_coordinate(&cell, IDS);
    h.peer.is_on_trial = take_coordinate(&cell, 2) == 1;
    h.peer.is_fresh = take_coordinate(&cell, 2) == 1;
    h.source = take_coordinate(&cell, TRIAL_REQUEST + 1);
    NAME_CELL("belonging %u, data %u, objection %d; peer: id %u, trial %d, fresh %d, source %u", h.ours.cluster.belonging, h.ours.holds,
              h.ours.cluster.objection != NULL, (unsigned)h.peer.cluster, h.peer.is_on_trial, h.peer.is_fresh, h.source);

    h.verdict = belonging_verdict(&h.ours, &h.peer, h.source);
    h.is_confirmed = h.peer.cluster == OUR_ID && !h.peer.is_on_trial;
    h.is_contradicted = h.peer.cluster == OTHER_ID && !(h.peer.is_fresh && h.ours.holds == HEARSAY_DATA_REKEYED);
    h.is_undecided = belonging_is_on_trial(&h.ours) && !h.is_confirmed && !h.is_contradicted;
    return h;
}

static void a_node_joins_its_own_cluster_and_outside_a_trial_any_other(void **)
{
    for (unsigned cell = 0; cell < HEARINGS; cell++) {
        struct hearing h = hearing_at(cell);
        MUST(implies(h.is_confirmed || !belonging_is_on_trial(&h.ours), h.verdict == TRIAL_JOIN));
    }
}

/* A host that has moved must find out that a seed belongs to another cluster, even if that cluster has no data yet. */
static void every_answer_names_the_cluster_with_or_without_data(void **)
{
    for (unsigned cell = 0; cell < HEARINGS; cell++) {
        struct hearing h = hearing_at(cell);
        struct message_push_pull_header answer = {0};
        belonging_sign(&h.ours, &answer, false);
        MUST(answer.cluster == OUR_ID);
    }
}

static void a_node_on_trial_never_joins_another_id_and_objects_to_nothing_else(void **)
{
    for (unsigned cell = 0; cell < HEARINGS; cell++) {
        struct hearing h = hearing_at(cell);
        MUST(implies(belonging_is_on_trial(&h.ours) && h.is_contradicted, h.verdict != TRIAL_JOIN));
        MUST(implies(h.verdict == TRIAL_OBJECT, h.is_contradicted));
    }
}

/* Its addresses may have gone to anybody. */
static void the_snapshot_refuses_a_node_only_if_it_has_no_seeds(void **)
{
    for (unsigned cell = 0; cell < HEARINGS; cell++) {
        struct hearing h = hearing_at(cell);
        bool counts = h.source != TRIAL_SNAPSHOT || h.ours.cluster.belonging == HEARSAY_TRIAL_FIRST;
        MUST(implies(belonging_is_on_trial(&h.ours) && h.is_contradicted, (h.verdict == TRIAL_OBJECT) == counts));
    }
}

static bool expects_a_better_witness(const struct hearing *h)
{
    return h->ours.cluster.objection != NULL || h->ours.cluster.belonging == HEARSAY_TRIAL_LOOKING;
}

static void a_node_waits_for_its_own_id_after_an_objection_and_while_seeds_may_answer(void **)
{
    for (unsigned cell = 0; cell < HEARINGS; cell++) {
        struct hearing h = hearing_at(cell);
        MUST(implies(h.is_undecided && expects_a_better_witness(&h), h.verdict == TRIAL_WAIT));
    }
}

/* So a whole cluster can change its key, or be restored elsewhere. */
static void without_a_witness_a_node_joins_where_no_move_is_likely(void **)
{
    for (unsigned cell = 0; cell < HEARINGS; cell++) {
        struct hearing h = hearing_at(cell);
        bool is_peer_likely_ours = h.source == TRIAL_SEED || (h.source == TRIAL_REQUEST && h.peer.cluster == OUR_ID);
        bool has_likely_stayed = h.ours.holds == HEARSAY_DATA_REKEYED || h.ours.cluster.belonging == HEARSAY_TRIAL_FIRST;
        bool must_decide = h.is_undecided && !expects_a_better_witness(&h);
        MUST(implies(must_decide, (h.verdict == TRIAL_JOIN) == (is_peer_likely_ours || has_likely_stayed)));
    }
}

/* ---- folders ---- */

#define FOLDERS (IDS * (FOLDER_NEW_LABEL + 1) * (FOLDER_DATA + 1) * 2)
#define MADE_ID 9

static struct folder_facts folder_at(unsigned cell)
{
    struct folder_facts f = {0};
    f.id.number = take_coordinate(&cell, IDS);
    f.change = take_coordinate(&cell, FOLDER_NEW_LABEL + 1);
    f.content = take_coordinate(&cell, FOLDER_DATA + 1);
    f.has_seeds = take_coordinate(&cell, 2) == 1;
    NAME_CELL("id %u, change %u, content %u, seeds %d", (unsigned)f.id.number, f.change, f.content, f.has_seeds);
    return f;
}

static struct folder_claim claim_of(const struct folder_facts *folders, size_t count)
{
    return folder_claim_of(folders, count, (struct hearsay_cluster_id){.number = MADE_ID});
}

static void a_folder_keeps_its_id_unless_it_is_changed_and_empty(void **)
{
    for (unsigned cell = 0; cell < FOLDERS; cell++) {
        struct folder_facts f = folder_at(cell);
        struct folder_claim claim = claim_of(&f, 1);
        bool needs_new_id = f.id.number == NO_ID || (f.change != FOLDER_UNCHANGED && f.content == FOLDER_EMPTY);
        MUST(claim.id.number == (needs_new_id ? MADE_ID : f.id.number));
        MUST((claim.belonging == HEARSAY_CLUSTER_NEW) == needs_new_id);
    }
}

static void an_id_that_outlives_a_change_is_on_trial(void **)
{
    for (unsigned cell = 0; cell < FOLDERS; cell++) {
        struct folder_facts f = folder_at(cell);
        struct folder_claim claim = claim_of(&f, 1);
        MUST((claim.belonging == HEARSAY_TRIAL_FIRST) == (claim.id.number != MADE_ID && f.change != FOLDER_UNCHANGED));
    }
}

static void a_node_is_fresh_only_without_data_and_rekeyed_only_with_its_label_and_seeds(void **)
{
    for (unsigned cell = 0; cell < FOLDERS; cell++) {
        struct folder_facts f = folder_at(cell);
        struct folder_claim claim = claim_of(&f, 1);
        bool is_on_trial = claim.belonging == HEARSAY_TRIAL_FIRST;
        MUST((claim.data == HEARSAY_DATA_NONE) == (!is_on_trial && f.content != FOLDER_DATA));
        MUST((claim.data == HEARSAY_DATA_REKEYED) == (is_on_trial && f.change == FOLDER_NEW_KEY && f.has_seeds));
    }
}

static void one_folder_puts_a_node_on_trial_and_data_of_two_clusters_belongs_to_neither(void **)
{
    for (unsigned cell = 0; cell < FOLDERS * FOLDERS; cell++) {
        struct folder_facts f[] = {folder_at(cell / FOLDERS), folder_at(cell % FOLDERS)};
        NAME_CELL("folders %u and %u", cell / FOLDERS, cell % FOLDERS);

        struct folder_claim claim = claim_of(f, 2);
        bool are_of_two_clusters = folder_is_on_trial(&f[0]) && folder_is_on_trial(&f[1]) && f[0].id.number != f[1].id.number;
        MUST((claim.belonging == HEARSAY_TRIAL_FIRST) == (folder_is_on_trial(&f[0]) || folder_is_on_trial(&f[1])));
        MUST(implies(are_of_two_clusters, claim.id.number >= IDS && claim.data == HEARSAY_DATA_HELD));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_input_leads_out_of_leaving_or_an_eviction),
        cmocka_unit_test(a_node_goes_exactly_when_it_is_told_to),
        cmocka_unit_test(an_evicted_node_says_goodbye_before_it_falls_silent),
        cmocka_unit_test(a_repeated_input_changes_nothing),
        cmocka_unit_test(a_node_becomes_a_member_by_a_meeting_unless_it_waits_for_its_name),
        cmocka_unit_test(only_a_living_namesake_displaces_a_member),
        cmocka_unit_test(a_node_that_has_met_its_cluster_is_never_refused_and_never_joins_anew),
        cmocka_unit_test(an_objection_refuses_a_node_until_it_meets_its_own_cluster),
        cmocka_unit_test(a_node_waits_for_others_from_its_join_until_nobody_is_left),
        cmocka_unit_test(an_evicted_node_never_sends_nor_does_anything_else),
        cmocka_unit_test(a_ready_node_may_do_everything_and_any_other_says_why_it_is_not_ready),
        cmocka_unit_test(a_joining_node_works_but_denies_nothing),
        cmocka_unit_test(a_refused_node_only_reads_and_announces_itself),
        cmocka_unit_test(a_leaving_node_still_answers_and_sends_but_changes_nothing),
        cmocka_unit_test(a_node_on_trial_or_evicted_believes_nothing_and_answers_only_plain_pings),
        cmocka_unit_test(any_other_node_believes_its_members),
        cmocka_unit_test(the_rumours_of_a_stranger_are_never_accepted),
        cmocka_unit_test(what_names_no_sender_is_believed_but_a_mark_must_name_a_member),
        cmocka_unit_test(an_inspector_always_gets_an_ack),
        cmocka_unit_test(a_possible_newcomer_is_answered_unless_it_accuses_us),
        cmocka_unit_test(a_sender_that_knows_our_life_is_answered_even_if_it_accuses_us),
        cmocka_unit_test(another_cluster_gets_no_ack_that_keeps_its_lost_member_alive),
        cmocka_unit_test(a_node_on_trial_answers_every_ping_until_it_is_refused),
        cmocka_unit_test(a_node_joins_its_own_cluster_and_outside_a_trial_any_other),
        cmocka_unit_test(every_answer_names_the_cluster_with_or_without_data),
        cmocka_unit_test(a_node_on_trial_never_joins_another_id_and_objects_to_nothing_else),
        cmocka_unit_test(the_snapshot_refuses_a_node_only_if_it_has_no_seeds),
        cmocka_unit_test(a_node_waits_for_its_own_id_after_an_objection_and_while_seeds_may_answer),
        cmocka_unit_test(without_a_witness_a_node_joins_where_no_move_is_likely),
        cmocka_unit_test(a_folder_keeps_its_id_unless_it_is_changed_and_empty),
        cmocka_unit_test(an_id_that_outlives_a_change_is_on_trial),
        cmocka_unit_test(a_node_is_fresh_only_without_data_and_rekeyed_only_with_its_label_and_seeds),
        cmocka_unit_test(one_folder_puts_a_node_on_trial_and_data_of_two_clusters_belongs_to_neither),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
