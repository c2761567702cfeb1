/* SPDX-License-Identifier: MIT
 *
 * Situations that explain the conditions of core/replication/last_writes_rules.c. Each test starts from an agent of an old cluster that has
 * just written a key and begins to leave.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/replication/last_writes_rules.h"

#define STEP_IS(step) assert_int_equal(last_writes_rules_next_step(&facts), LAST_WRITES_##step)

static struct last_writes_facts facts;

static int begin_leave(void **)
{
    facts = (struct last_writes_facts){
        .are_unconfirmed = true, .has_time = true, .has_holder = true, .has_intent = true, .in_company_us = 60000000};
    return 0;
}

static void a_leave_sends_its_writes_until_they_are_confirmed(void **)
{
    STEP_IS(SEND);

    facts.are_unconfirmed = false;
    STEP_IS(GO_ON);
}

static void a_leave_goes_on_when_its_time_is_over(void **)
{
    facts.has_time = false;
    STEP_IS(GO_ON);
}

static void the_only_store_does_not_wait_even_beside_serf(void **)
{
    facts.has_holder = false;
    STEP_IS(GO_ON);

    facts.has_unknown_members = true;
    STEP_IS(GO_ON);
}

static void a_job_that_has_just_joined_looks_for_a_store(void **)
{
    facts.has_holder = false;
    facts.has_unknown_members = true;
    facts.in_company_us = LAST_WRITES_SEARCH_US - 1;
    STEP_IS(SEARCH);

    facts.has_unknown_members = false;
    STEP_IS(GO_ON);
}

static void an_import_in_the_feeds_is_not_sent_twice(void **)
{
    facts.is_feeding = true;
    STEP_IS(WAIT);
}

static void without_an_intent_only_an_upload_ends_the_wait(void **)
{
    facts.is_uploading = true;
    STEP_IS(SEND);

    facts.has_intent = false;
    STEP_IS(GO_ON);

    facts.is_uploading = false;
    STEP_IS(SEND);
}

static void without_an_intent_small_writes_get_a_moment_beside_an_upload(void **)
{
    facts.has_intent = false;
    facts.is_uploading = facts.has_small_writes = true;
    STEP_IS(SEND);

    facts.leaving_us = LAST_WRITES_SMALL_US;
    STEP_IS(GO_ON);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_leave_sends_its_writes_until_they_are_confirmed, begin_leave),
        cmocka_unit_test_setup(a_leave_goes_on_when_its_time_is_over, begin_leave),
        cmocka_unit_test_setup(the_only_store_does_not_wait_even_beside_serf, begin_leave),
        cmocka_unit_test_setup(a_job_that_has_just_joined_looks_for_a_store, begin_leave),
        cmocka_unit_test_setup(an_import_in_the_feeds_is_not_sent_twice, begin_leave),
        cmocka_unit_test_setup(without_an_intent_only_an_upload_ends_the_wait, begin_leave),
        cmocka_unit_test_setup(without_an_intent_small_writes_get_a_moment_beside_an_upload, begin_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
