/* SPDX-License-Identifier: MIT
 *
 * The tables of doc/cluster.md: transitions, permissions, the verdict of a trial, and what folders claim.
 */
#include "../lib/parts.h"

#include "common/folder_claim.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* A letter for each phase, in the order of enum phase. */
static const char letters[] = "AJDMRLeE";

static void each_input_moves_only_its_phases(void **state)
{
    static const char *const after[PHASE_INPUTS] = {
        [ON_JOIN] = "JJDMRLeE",      [ON_NOBODY] = "AAAMRLeE",       [ON_MEETING] = "MMDMMLeE",   [ON_OBJECTION] = "RRDMRLeE",
        [ON_NAME_HELD] = "DDDMDLeE", [ON_NAME_GIVEN] = "DDDDDLeE",   [ON_NAME_FREE] = "AJMMRLeE", [ON_LEAVE] = "LLLLLLeE",
        [ON_EVICTION] = "eeeeeLeE",  [ON_GOODBYE_DONE] = "AJDMRLEE",
    };
    (void)state;
    for (enum phase_input input = 0; input < PHASE_INPUTS; input++) {
        for (enum phase phase = 0; phase < PHASE_COUNT; phase++) {
            assert_int_equal(letters[phase_after(phase, input)], after[input][phase]);
        }
    }
}

static void each_action_is_allowed_in_its_phases(void **state)
{
    static const char *const allowed[] = {
        [HEARSAY_ACTION_READ] = "AJDMRL", [HEARSAY_ACTION_ROUTE] = "AJDML", [HEARSAY_ACTION_DENY] = "AML",
        [HEARSAY_ACTION_WRITE] = "AJDM",  [HEARSAY_ACTION_SEND] = "AJDML",  [HEARSAY_ACTION_ANNOUNCE] = "AJDMR",
        [HEARSAY_ACTION_SERVE] = "AM",
    };
    (void)state;
    for (enum phase phase = 0; phase < PHASE_COUNT; phase++) {
        for (enum hearsay_action action = 0; action <= HEARSAY_ACTION_SERVE; action++) {
            assert_int_equal(phase_check(phase, action) == HEARSAY_OK, strchr(allowed[action], letters[phase]) != NULL);
        }
        assert_int_equal(phase_why_unready(phase) == NULL, phase_check(phase, HEARSAY_ACTION_SERVE) == HEARSAY_OK);
    }
}

/* Join, Wait or Object, for a seed, an address of the snapshot and a request. */
static void expect_verdicts(enum hearsay_belonging step, enum hearsay_data holds, const char *objection, const char *expected)
{
    static const struct message_push_pull_header peers[] = {
        {.cluster = 1}, {.cluster = 1, .is_on_trial = true}, {.cluster = 2}, {.cluster = 2, .is_fresh = true}, {.cluster = 0}};
    struct belonging b = {.cluster = {.id.number = 1, .belonging = step, .objection = objection}, .holds = holds};
    char found[] = "... ... ... ... ...";
    for (size_t peer = 0; peer < sizeof peers / sizeof peers[0]; peer++) {
        for (enum trial_source source = TRIAL_SEED; source <= TRIAL_REQUEST; source++) {
            found[4 * peer + source] = "JWO"[belonging_verdict(&b, &peers[peer], source)];
        }
    }
    assert_string_equal(found, expected);
}

/* The peers: our id; our id on trial; another id; another id but fresh; no id. */
static void a_trial_judges_each_peer(void **state)
{
    (void)state;
    expect_verdicts(HEARSAY_CLUSTER_KNOWN, HEARSAY_DATA_HELD, NULL, "JJJ JJJ JJJ JJJ JJJ");
    expect_verdicts(HEARSAY_TRIAL_LOOKING, HEARSAY_DATA_HELD, NULL, "JJJ WWW OWO OWO WWW");
    expect_verdicts(HEARSAY_TRIAL_LOOKED, HEARSAY_DATA_HELD, NULL, "JJJ JWJ OWO OWO JWW");
    expect_verdicts(HEARSAY_TRIAL_FIRST, HEARSAY_DATA_HELD, NULL, "JJJ JJJ OOO OOO JJJ");
    expect_verdicts(HEARSAY_TRIAL_LOOKING, HEARSAY_DATA_REKEYED, NULL, "JJJ WWW OWO WWW WWW");
    expect_verdicts(HEARSAY_TRIAL_LOOKED, HEARSAY_DATA_REKEYED, NULL, "JJJ JJJ OWO JJJ JJJ");
    expect_verdicts(HEARSAY_TRIAL_LOOKED, HEARSAY_DATA_REKEYED, "objected", "JJJ WWW OWO WWW WWW");
}

static void folders_claim_an_id(void **state)
{
    static const struct {
        struct folder_facts folder;
        struct folder_claim claim;
    } rows[] = {
        {{{0, 0}, FOLDER_UNCHANGED, FOLDER_DATA, false}, {{0, 9}, HEARSAY_CLUSTER_NEW, HEARSAY_DATA_HELD}},
        {{{0, 1}, FOLDER_UNCHANGED, FOLDER_TRACES, true}, {{0, 1}, HEARSAY_CLUSTER_KNOWN, HEARSAY_DATA_NONE}},
        {{{0, 1}, FOLDER_NEW_KEY, FOLDER_EMPTY, true}, {{0, 9}, HEARSAY_CLUSTER_NEW, HEARSAY_DATA_NONE}},
        {{{0, 1}, FOLDER_NEW_KEY, FOLDER_TRACES, true}, {{0, 1}, HEARSAY_TRIAL_FIRST, HEARSAY_DATA_REKEYED}},
        {{{0, 1}, FOLDER_NEW_KEY, FOLDER_DATA, false}, {{0, 1}, HEARSAY_TRIAL_FIRST, HEARSAY_DATA_HELD}},
        {{{0, 1}, FOLDER_NEW_LABEL, FOLDER_DATA, true}, {{0, 1}, HEARSAY_TRIAL_FIRST, HEARSAY_DATA_HELD}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct folder_claim claim = folder_claim_of(&rows[i].folder, 1, (struct hearsay_cluster_id){0, 9});
        assert_int_equal(claim.id.number, rows[i].claim.id.number);
        assert_int_equal(claim.belonging, rows[i].claim.belonging);
        assert_int_equal(claim.data, rows[i].claim.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_input_moves_only_its_phases),
                                       cmocka_unit_test(each_action_is_allowed_in_its_phases), cmocka_unit_test(a_trial_judges_each_peer),
                                       cmocka_unit_test(folders_claim_an_id)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
