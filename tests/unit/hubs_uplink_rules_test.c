/* SPDX-License-Identifier: MIT
 *
 * Situations that explain the conditions of core/hubs/uplink_rules.c. Each test starts with a member whose nearby hub has just repeated a
 * heartbeat, and with a second living hub that it has not dialled. It changes one fact at a time.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/hubs/uplink_rules.h"

#define MS INT64_C(1000)
#define SECOND (1000 * MS)
#define WINDOW (1u << 20)

static struct connection_facts connection;
static struct dial_facts hub;

static int begin_attached(void **)
{
    connection = (struct connection_facts){.is_attached = true, .interval_us = SECOND, .handshake_us = 2 * MS};
    hub = (struct dial_facts){.connection = {.interval_us = SECOND}};
    return 0;
}

static void heartbeats_follow_the_probes_unless_these_are_slow_or_off(void **)
{
    assert_int_equal(uplink_rules_interval_us(200), 200 * MS);
    assert_int_equal(uplink_rules_interval_us(5000), 1250 * MS);
    assert_int_equal(uplink_rules_interval_us(0), 1250 * MS);
}

/* ---- an attached connection ---- */

static void a_connection_fails_when_it_closes_or_falls_silent(void **)
{
    connection.silent_us = 1400 * MS;
    assert_true(uplink_rules_works(&connection));
    connection.silent_us = 1600 * MS; /* the hub has lost power, and TCP has noticed nothing */
    assert_false(uplink_rules_works(&connection));

    connection.silent_us = 0;
    connection.is_attached = false; /* the hub has stopped, and has closed the connection */
    assert_false(uplink_rules_works(&connection));
}

static void a_distant_hub_gets_more_time_but_a_bad_handshake_does_not_hide_a_failure(void **)
{
    connection.silent_us = 2 * SECOND;
    connection.handshake_us = 600 * MS;
    assert_true(uplink_rules_works(&connection));

    connection.handshake_us = 3 * SECOND; /* the first two SYNs were lost */
    connection.silent_us = 2500 * MS;
    assert_false(uplink_rules_works(&connection));
}

static void a_connection_that_only_receives_fails(void **)
{
    connection.unanswered_us = 7 * SECOND; /* an outage is over, and the hub's frames arrive, but our side of TCP has backed off */
    assert_true(uplink_rules_works(&connection));
    connection.unanswered_us = 8 * SECOND; /* we could not refute a suspicion through it */
    assert_false(uplink_rules_works(&connection));
}

static void an_idle_connection_gets_one_heartbeat_at_a_time(void **)
{
    connection.silent_us = connection.heartbeat_age_us = 500 * MS;
    assert_false(uplink_rules_needs_heartbeat(&connection));
    connection.silent_us = connection.heartbeat_age_us = 750 * MS;
    assert_true(uplink_rules_needs_heartbeat(&connection));

    connection.awaits_frame = true; /* otherwise each tick of the silence would send another */
    assert_false(uplink_rules_needs_heartbeat(&connection));

    connection.awaits_frame = false;
    connection.is_attached = false;
    assert_false(uplink_rules_needs_heartbeat(&connection));
}

static void a_busy_connection_needs_heartbeats_to_prove_that_it_also_sends(void **)
{
    connection.heartbeat_age_us = 2 * SECOND;
    assert_false(uplink_rules_needs_heartbeat(&connection));
    connection.heartbeat_age_us = 3 * SECOND; /* without one, it would fail after 8 s although it is well */
    assert_true(uplink_rules_needs_heartbeat(&connection));
}

/* ---- dialling ---- */

static void a_hub_gets_one_attempt_at_a_time_and_then_a_pause(void **)
{
    assert_true(uplink_rules_may_dial(&hub));

    hub.is_dialling = true; /* its host does not answer, so the attempt outlasts the pause */
    assert_false(uplink_rules_may_dial(&hub));

    hub.is_dialling = false;
    hub.is_pausing = true; /* its host has refused at once */
    assert_false(uplink_rules_may_dial(&hub));
}

static void the_pause_doubles_up_to_two_intervals(void **)
{
    assert_int_equal(uplink_rules_pause_us(SECOND, 0), 125 * MS);
    assert_int_equal(uplink_rules_pause_us(SECOND, 1), 250 * MS);
    assert_int_equal(uplink_rules_pause_us(SECOND, UPLINK_DOUBLINGS), 2 * SECOND);
}

static void a_silent_hub_is_dialled_again_but_after_the_others(void **)
{
    assert_int_equal(uplink_rules_priority(&hub), DIAL_FIRST);

    hub.connection = connection;
    assert_false(uplink_rules_may_dial(&hub));

    hub.connection.silent_us = 2 * SECOND; /* it has probably failed, but a NAT may only have forgotten the connection */
    assert_true(uplink_rules_may_dial(&hub));
    assert_int_equal(uplink_rules_priority(&hub), DIAL_LAST);
}

static void a_member_also_dials_hubs_that_it_lists_as_gone(void **)
{
    hub.is_gone = true; /* our own network was down, so we have declared all hubs dead */
    assert_int_equal(uplink_rules_priority(&hub), DIAL_LAST);
}

static void a_hub_dials_a_gone_hub_only_if_the_news_may_be_outdated(void **)
{
    hub.are_we_hub = true;
    assert_int_equal(uplink_rules_priority(&hub), DIAL_FIRST);

    hub.is_gone = true; /* its site was retired, and must not be merged back */
    assert_int_equal(uplink_rules_priority(&hub), DIAL_NEVER);

    hub.may_be_back = true; /* the only hubs of two sites have restarted together, and each has just heard that the other has left */
    assert_int_equal(uplink_rules_priority(&hub), DIAL_LAST);
}

/* ---- a full connection ---- */

static void a_transfer_leaves_room_for_pings_and_these_for_heartbeats(void **)
{
    assert_true(uplink_rules_queue_limit(FRAME_STREAM_DATA, WINDOW) < uplink_rules_queue_limit(FRAME_OTHER_CELL, WINDOW));
    assert_true(uplink_rules_queue_limit(FRAME_OTHER_CELL, WINDOW) < uplink_rules_queue_limit(FRAME_CONTROL, WINDOW));
    assert_true(uplink_rules_queue_limit(FRAME_CONTROL, WINDOW) < WINDOW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(heartbeats_follow_the_probes_unless_these_are_slow_or_off, begin_attached),
        cmocka_unit_test_setup(a_connection_fails_when_it_closes_or_falls_silent, begin_attached),
        cmocka_unit_test_setup(a_distant_hub_gets_more_time_but_a_bad_handshake_does_not_hide_a_failure, begin_attached),
        cmocka_unit_test_setup(a_connection_that_only_receives_fails, begin_attached),
        cmocka_unit_test_setup(an_idle_connection_gets_one_heartbeat_at_a_time, begin_attached),
        cmocka_unit_test_setup(a_busy_connection_needs_heartbeats_to_prove_that_it_also_sends, begin_attached),
        cmocka_unit_test_setup(a_hub_gets_one_attempt_at_a_time_and_then_a_pause, begin_attached),
        cmocka_unit_test_setup(the_pause_doubles_up_to_two_intervals, begin_attached),
        cmocka_unit_test_setup(a_silent_hub_is_dialled_again_but_after_the_others, begin_attached),
        cmocka_unit_test_setup(a_member_also_dials_hubs_that_it_lists_as_gone, begin_attached),
        cmocka_unit_test_setup(a_hub_dials_a_gone_hub_only_if_the_news_may_be_outdated, begin_attached),
        cmocka_unit_test_setup(a_transfer_leaves_room_for_pings_and_these_for_heartbeats, begin_attached),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
