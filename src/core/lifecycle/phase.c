/* SPDX-License-Identifier: MIT
 *
 * The two tables of the lifecycle: what each input does to a phase, and what each phase allows. Every call checks its permission here,
 * so all of them agree.
 */
#include "core/lifecycle/phase.h"

#define IN_PHASE(name) (1U << PHASE_##name)
#define MAY(name) (1U << HEARSAY_ACTION_##name)
#define PHASES_OUTSIDE (IN_PHASE(ALONE) | IN_PHASE(JOINING) | IN_PHASE(REFUSED))
#define PHASES_STAYING (PHASES_OUTSIDE | IN_PHASE(DISPLACED) | IN_PHASE(MEMBER))
#define MAY_WORK (MAY(READ) | MAY(ROUTE) | MAY(WRITE) | MAY(SEND) | MAY(ANNOUNCE))

/* An input changes no phase that its row does not list. */
static const struct {
    unsigned from;
    enum phase to;
} phase_transitions[PHASE_INPUTS] = {
    [ON_JOIN] = {IN_PHASE(ALONE), PHASE_JOINING},         [ON_NOBODY] = {IN_PHASE(JOINING) | IN_PHASE(DISPLACED), PHASE_ALONE},
    [ON_MEETING] = {PHASES_OUTSIDE, PHASE_MEMBER},        [ON_OBJECTION] = {IN_PHASE(ALONE) | IN_PHASE(JOINING), PHASE_REFUSED},
    [ON_NAME_HELD] = {PHASES_OUTSIDE, PHASE_DISPLACED},   [ON_NAME_GIVEN] = {PHASES_OUTSIDE | IN_PHASE(MEMBER), PHASE_DISPLACED},
    [ON_NAME_FREE] = {IN_PHASE(DISPLACED), PHASE_MEMBER}, [ON_LEAVE] = {PHASES_STAYING, PHASE_LEAVING},
    [ON_EVICTION] = {PHASES_STAYING, PHASE_EVICTING},     [ON_GOODBYE_DONE] = {IN_PHASE(EVICTING), PHASE_EVICTED},
    [ON_WAKING] = {IN_PHASE(MEMBER), PHASE_JOINING},
};

static const struct {
    enum hearsay_state state;
    unsigned allowed;
    hearsay_err refusal;
    const char *why_unready;
    bool is_silent;
} phase_rows[PHASE_COUNT] = {
    [PHASE_ALONE] = {HEARSAY_STATE_ALONE, MAY_WORK | MAY(DENY) | MAY(SERVE), HEARSAY_OK, NULL, false},
    [PHASE_JOINING] = {HEARSAY_STATE_JOINING, MAY_WORK, HEARSAY_ERR_JOINING, "this node has met no other member yet", false},
    [PHASE_DISPLACED] = {HEARSAY_STATE_JOINING, MAY_WORK, HEARSAY_ERR_JOINING, "the cluster has this node's name at another address",
                         false},
    [PHASE_MEMBER] = {HEARSAY_STATE_MEMBER, MAY_WORK | MAY(DENY) | MAY(SERVE), HEARSAY_OK, NULL, false},
    [PHASE_REFUSED] = {HEARSAY_STATE_REFUSED, MAY(READ) | MAY(ANNOUNCE), HEARSAY_ERR_OTHER_CLUSTER,
                       "this node's data is from another cluster", false},
    [PHASE_LEAVING] = {HEARSAY_STATE_LEAVING, MAY(READ) | MAY(ROUTE) | MAY(DENY) | MAY(SEND), HEARSAY_ERR_LEFT, "leaving the cluster",
                       false},
    [PHASE_EVICTING] = {HEARSAY_STATE_LEAVING, 0, HEARSAY_ERR_LEFT, "this node was evicted", false},
    [PHASE_EVICTED] = {HEARSAY_STATE_EVICTED, 0, HEARSAY_ERR_LEFT, "this node was evicted", true},
};

enum phase phase_after(enum phase phase, enum phase_input input)
{
    return (phase_transitions[input].from >> phase & 1) != 0 ? phase_transitions[input].to : phase;
}

hearsay_err phase_check(enum phase phase, enum hearsay_action action)
{
    return (phase_rows[phase].allowed >> action & 1) != 0 ? HEARSAY_OK : phase_rows[phase].refusal;
}

bool phase_is_silent(enum phase phase)
{
    return phase_rows[phase].is_silent;
}

enum hearsay_state phase_state(enum phase phase)
{
    return phase_rows[phase].state;
}

const char *phase_why_unready(enum phase phase)
{
    return phase_rows[phase].why_unready;
}
