/* SPDX-License-Identifier: MIT
 *
 * See turnover.h.
 */
#include "agent/join/turnover.h"

#include "agent/config/config.h"
#include "agent/log/log.h"
#include "driver/seek.h"

#define LOOK_EVERY_MS 500
#define LOOKS (120000 / LOOK_EVERY_MS)
#define FORGET_TAG "hearsay_forget_s"

static void retire_former_name(void *part)
{
    struct turnover *turnover = part;
    struct agent *agent = turnover->agent;
    const char *former = seek_former_node(agent->uv);
    struct hearsay_member member;
    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }

    bool has_joined = hearsay_get_state(agent->node) == HEARSAY_STATE_MEMBER;
    bool has_failed = hearsay_find_member(agent->node, former, &member) && member.status == HEARSAY_FAILED;
    if (has_joined && has_failed && hearsay_uv_force_leave(agent->uv, former, false) == HEARSAY_OK) {
        log_put(LOG_INFO, "agent: %s used this data directory before and has failed, so it now counts as left", former);
        return;
    }

    turnover->looks_left -= has_joined;
    if (turnover->looks_left > 0) {
        agent_later(agent, LOOK_EVERY_MS, retire_former_name, turnover);
    }
}

/* Healing looks only for members that it remembers. */
static void warn_of_tag(struct turnover *turnover)
{
    const struct agent *agent = turnover->agent;
    struct hearsay_member self;
    struct hearsay_bytes value;
    bool repeats_joins = agent->config->retry_join.count > 0 || agent->config->discover != NULL;
    bool has_tag = hearsay_find_member(agent->node, agent->name, &self) && hearsay_find_tag(&self, FORGET_TAG, &value);
    if (has_tag && !repeats_joins && !turnover->has_warned) {
        turnover->has_warned = true;
        log_put(LOG_WARN,
                "agent: with the tag " FORGET_TAG " the others forget this agent soon, so it may stay apart after a network split;"
                " give it --retry-join");
    }
}

static void on_update(void *turnover, const struct hearsay_event *event)
{
    if (event->member.is_self) {
        warn_of_tag(turnover);
    }
}

void turnover_open(struct turnover *turnover, struct agent *agent)
{
    *turnover = (struct turnover){.agent = agent, .looks_left = LOOKS};
    if (seek_former_node(agent->uv)[0] != '\0') {
        retire_former_name(turnover);
    }

    warn_of_tag(turnover);
    agent_listen(agent, EVENT(HEARSAY_MEMBER_UPDATE), on_update, turnover);
}
