/* SPDX-License-Identifier: MIT
 *
 * See stop_rules.h.
 */
#include "agent/handlers/stop_rules.h"

/* clang-format off */
static const bool waits[OBSTACLES][WORK_KINDS] = {
    /*                         user   member unjournaled */
    [OBSTACLE_NONE] =         {false, false, false},
    [OBSTACLE_MEMBER_ORDER] = {false, true,  false},
    [OBSTACLE_SURVIVOR] =     {true,  true,  false},
    [OBSTACLE_NEXT_START] =   {true,  true,  false},
    [OBSTACLE_STOP_OVER] =    {true,  true,  true},
};

/* A script that may have caused the stop must not run again: it could restart the agent for ever. */
static const enum fate fates[ROLES][2][2] = {
    /*                     first run                   repeat                   */
    /*                     plain        selects        plain        selects     */
    [ROLE_NONE] =        {{FATE_KILLED, FATE_KILLED}, {FATE_LOST,   FATE_MISSED}},
    [ROLE_INTERRUPTED] = {{FATE_KILLED, FATE_MISSED}, {FATE_LOST,   FATE_MISSED}},
    [ROLE_SUSPECT] =     {{FATE_LOST,   FATE_MISSED}, {FATE_LOST,   FATE_MISSED}},
    [ROLE_ASKER] =       {{FATE_MISSED, FATE_MISSED}, {FATE_MISSED, FATE_MISSED}},
};
/* clang-format on */

bool stop_rules_must_wait(enum obstacle obstacle, enum work_kind work)
{
    return waits[obstacle][work];
}

enum fate stop_rules_fate_if_killed(enum run_role role, bool is_repeat, bool selects_missed)
{
    return fates[role][is_repeat][selects_missed];
}

bool stop_rules_was_killed(int signal, int exit_code)
{
    return signal != 0 || exit_code == EXIT_KILLED || exit_code == EXIT_TERMINATED;
}

enum stop_step stop_rules_next_step(const struct stop_facts *facts)
{
    if (!facts->is_wait_over && facts->elapsed_ms >= STOP_SCRIPTS_MS) {
        return facts->can_outlive || facts->running == SCRIPTS_NONE ? STOP_END_WAIT : STOP_TERMINATE;
    }
    if (facts->is_leaving || facts->has_traps) {
        return STOP_WAIT;
    }

    bool is_asker_left = facts->running == SCRIPTS_ONLY_ASKER && facts->can_outlive && facts->elapsed_ms >= STOP_ASKER_MS;
    return facts->is_wait_over || facts->running == SCRIPTS_NONE || is_asker_left ? STOP_CLOSE : STOP_WAIT;
}
