/* SPDX-License-Identifier: MIT
 *
 * Situations that explain the conditions of core/replication/anti_entropy/refusal.c.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/replication/anti_entropy/refusal.h"
#include "core/replication/pace.h"

static struct refusal expect_refusal(struct refusal_facts facts, enum store_message_status status)
{
    struct refusal refusal = refusal_decide(&facts);
    assert_true(refusal.is_refused);
    assert_int_equal(refusal.status, status);
    return refusal;
}

static void a_purge_asks_for_patience_before_all_other_reasons(void **)
{
    expect_refusal((struct refusal_facts){.is_purging = true, .has_no_room = true}, STORE_MESSAGE_BUSY);
}

static void a_node_without_room_says_so_by_its_pause(void **)
{
    struct refusal_facts facts = {.has_no_room = true, .has_other_leader = true, .is_opening = true};
    assert_int_equal(expect_refusal(facts, STORE_MESSAGE_YIELD).retry_ms, REFUSAL_NO_ROOM_MS);

    facts.has_no_room = false;
    assert_int_not_equal(expect_refusal(facts, STORE_MESSAGE_YIELD).retry_ms, REFUSAL_NO_ROOM_MS);
}

static void another_leader_refuses_only_the_first_question(void **)
{
    assert_false(refusal_decide(&(struct refusal_facts){.has_other_leader = true}).is_refused);
    assert_false(refusal_decide(&(struct refusal_facts){.is_opening = true}).is_refused);
}

static void the_peer_waits_until_a_large_debt_is_paid(void **)
{
    struct refusal_facts facts = {.debt_us = PACE_DEBT_MAX_US};
    assert_false(refusal_decide(&facts).is_refused);

    facts.debt_us += 1000;
    assert_int_equal(expect_refusal(facts, STORE_MESSAGE_BUSY).retry_ms, facts.debt_us / 1000);
}

int main()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_purge_asks_for_patience_before_all_other_reasons),
        cmocka_unit_test(a_node_without_room_says_so_by_its_pause),
        cmocka_unit_test(another_leader_refuses_only_the_first_question),
        cmocka_unit_test(the_peer_waits_until_a_large_debt_is_paid),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
