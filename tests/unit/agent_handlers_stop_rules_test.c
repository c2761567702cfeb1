/* SPDX-License-Identifier: MIT
 *
 * The decisions around a stop, as properties over all their inputs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/handlers/stop_rules.h"
#include "agent/process/asker.h"

static void a_greater_obstacle_holds_back_no_less(void **)
{
    for (enum work_kind work = 0; work < WORK_KINDS; work++) {
        assert_false(stop_rules_must_wait(OBSTACLE_NONE, work));
        assert_true(stop_rules_must_wait(OBSTACLE_STOP_OVER, work));
        for (enum obstacle obstacle = 1; obstacle < OBSTACLES; obstacle++) {
            assert_true(stop_rules_must_wait(obstacle, work) >= stop_rules_must_wait(obstacle - 1, work));
        }
    }
}

static void nothing_loops_and_nothing_is_lost_unreported(void **)
{
    for (unsigned input = 0; input < ROLES * 4; input++) {
        enum run_role role = input / 4;
        bool is_repeat = input & 1, selects_missed = input & 2;
        enum fate fate = stop_rules_fate_if_killed(role, is_repeat, selects_missed);

        bool may_run = !is_repeat && (role == ROLE_NONE || (role == ROLE_INTERRUPTED && !selects_missed));
        assert_int_equal(fate == FATE_KILLED, may_run);
        assert_int_equal(fate == FATE_LOST, !may_run && role != ROLE_ASKER && !selects_missed);
    }
}

static uint64_t duration_ms(enum stop_scripts running, bool can_outlive, uint64_t leave_ms)
{
    struct stop_facts facts = {.running = running, .can_outlive = can_outlive};
    for (uint64_t traps_until_ms = 0; facts.elapsed_ms < 60000;) {
        facts.is_leaving = facts.elapsed_ms < leave_ms;
        facts.has_traps = facts.elapsed_ms < traps_until_ms;
        enum stop_step step = stop_rules_next_step(&facts);
        if (step == STOP_CLOSE) {
            break;
        }

        traps_until_ms = step == STOP_TERMINATE ? facts.elapsed_ms + STOP_TRAPS_MS : traps_until_ms;
        facts.is_wait_over |= step != STOP_WAIT;
        facts.elapsed_ms += step == STOP_WAIT ? 10 : 0;
    }
    return facts.elapsed_ms;
}

static void a_stop_takes_as_long_as_the_manual_says(void **)
{
    assert_int_equal(duration_ms(SCRIPTS_NONE, false, 0), 0);
    assert_int_equal(duration_ms(SCRIPTS_NONE, false, 8000), 8000);
    assert_int_equal(duration_ms(SCRIPTS_ONLY_ASKER, true, 0), 1000);
    assert_int_equal(duration_ms(SCRIPTS_ONLY_ASKER, false, 0), 8500);
    assert_int_equal(duration_ms(SCRIPTS_OTHERS, true, 2000), 7000);
    assert_int_equal(duration_ms(SCRIPTS_OTHERS, false, 8500), 8500);
}

static bool stops_hearsay(const char *list)
{
    struct words command = {0}, names = {0};
    lists_add_word(&names, "hearsay");
    for (struct hearsay_bytes word; lists_next_name(&list, &word);) {
        lists_add_bytes(&command, word);
    }

    bool is_stop = asker_is_stop_command(&command, &names);
    lists_free_words(&command);
    lists_free_words(&names);
    return is_stop;
}

static void commands_of_supervisors_are_recognised(void **)
{
    assert_true(stops_hearsay("sudo,systemctl,try-restart,nginx,hearsay.service"));
    assert_true(stops_hearsay("service,hearsay,stop"));
    assert_true(stops_hearsay("/bin/sh,/etc/init.d/hearsay,restart"));
    assert_true(stops_hearsay("s6-svc,-wr,-r,/run/service/hearsay/"));
    assert_true(stops_hearsay("docker,restart,hearsay-1"));
    assert_true(stops_hearsay("systemctl,restart,hearsay-agent.service"));
    assert_true(stops_hearsay("systemctl,restart,hearsay@lan"));
    assert_true(stops_hearsay("supervisorctl,restart,hearsay:*"));
    assert_true(stops_hearsay("docker,restart,hearsay-node1"));
    assert_true(stops_hearsay("node,/usr/bin/pm2,restart,hearsay-lan"));
    assert_true(stops_hearsay("kubectl,rollout,restart,statefulset/hearsay-prod"));
    assert_true(stops_hearsay("service,hearsay-lan,restart"));
    assert_true(stops_hearsay("/bin/sh,/etc/init.d/hearsay.sh,restart"));

    assert_false(stops_hearsay("docker,restart,hearsay-exporter"));
    assert_false(stops_hearsay("systemctl,restart,hearsay-backup"));
    assert_false(stops_hearsay("systemctl,restart,hearsay-exporter"));
    assert_false(stops_hearsay("systemctl,restart,hearsay_agent_exporter.service"));
    assert_false(stops_hearsay("systemctl,stop,hearsay.timer"));
    assert_false(stops_hearsay("systemctl,restart,nginx"));
    assert_false(stops_hearsay("systemctl,status,hearsay"));
    assert_false(stops_hearsay("hearsay,query,restart"));
    assert_false(stops_hearsay("/bin/sh,/etc/hearsay/deploy,restart"));
    assert_false(stops_hearsay("/bin/sh,-c,deploy; systemctl restart hearsay"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_greater_obstacle_holds_back_no_less),
        cmocka_unit_test(nothing_loops_and_nothing_is_lost_unreported),
        cmocka_unit_test(a_stop_takes_as_long_as_the_manual_says),
        cmocka_unit_test(commands_of_supervisors_are_recognised),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
