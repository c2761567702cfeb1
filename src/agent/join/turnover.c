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
#define FORGET_DIGITS 9

/* Returns whether the name has left. One that leaves here counts at the next look, when the others have heard of it. */
static bool retire(struct agent *agent, const char *former)
{
    struct hearsay_member member;
    if (!hearsay_find_member(agent->node, former, &member)) {
        return false;
    }

    if (member.status == HEARSAY_FAILED && hearsay_uv_force_leave(agent->uv, former, false) == HEARSAY_OK) {
        log_put(LOG_INFO, "agent: %s used this data directory before and has failed, so it now counts as left", former);
    }
    return member.status == HEARSAY_LEFT;
}

static void retire_former_names(void *part)
{
    struct turnover *turnover = part;
    struct agent *agent = turnover->agent;
    struct used_names *names = turnover->names;
    size_t count = names->count;
    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }

    if (hearsay_get_state(agent->node) == HEARSAY_STATE_MEMBER) {
        turnover->looks_left--;
        for (size_t i = count; i-- > 0;) {
            if (strcmp(names->at[i], agent->name) == 0) {
                continue;
            }

            bool is_retired = retire(agent, names->at[i]);
            if (is_retired || turnover->looks_left == 0) {
                used_names_remove(names, i);
            }
        }
    }

    if (names->count < count) {
        used_names_save(names, agent);
    }
    bool has_former = names->count > 1 || (names->count == 1 && strcmp(names->at[0], agent->name) != 0);
    if (has_former) {
        agent_later(agent, LOOK_EVERY_MS, retire_former_names, turnover);
    }
}

static bool is_seconds(struct hearsay_bytes text)
{
    char digits[FORGET_DIGITS + 1] = "";
    if (text.size == 0 || text.size > FORGET_DIGITS) {
        return false;
    }
    memcpy(digits, text.data, text.size);
    return strspn(digits, "0123456789") == text.size && strspn(digits, "0") < text.size;
}

/* Healing looks only for members that it remembers. */
static const char *fault_of_tag(const struct agent *agent)
{
    struct hearsay_member self;
    struct hearsay_bytes value;
    if (!hearsay_find_member(agent->node, agent->name, &self) || !hearsay_find_tag(&self, FORGET_TAG, &value)) {
        return NULL;
    }

    if (!is_seconds(value)) {
        return "has no effect with this value; give a whole number of seconds above 0, such as 60";
    }
    if (agent->config->retry_join.count == 0 && agent->config->discover == NULL) {
        return "lets the others forget this agent soon, so it may stay apart after a network split; give it --retry-join";
    }
    return NULL;
}

static void warn_of_tag(struct turnover *turnover)
{
    const char *fault = fault_of_tag(turnover->agent);
    if (fault != NULL && fault != turnover->told_fault) {
        log_put(LOG_WARN, "agent: the tag " FORGET_TAG " %s", fault);
    }
    turnover->told_fault = fault;
}

static void on_update(void *turnover, const struct hearsay_event *event)
{
    if (event->member.is_self) {
        warn_of_tag(turnover);
    }
}

void turnover_open(struct turnover *turnover, struct agent *agent, struct used_names *names)
{
    *turnover = (struct turnover){.agent = agent, .names = names, .looks_left = LOOKS};
    agent->names = names;
    bool is_changed = used_names_add(names, seek_former_node(agent->uv)); /* earlier releases keep no list */
    is_changed |= used_names_add(names, agent->name);
    if (is_changed) {
        used_names_save(names, agent);
    }
    retire_former_names(turnover);

    warn_of_tag(turnover);
    agent_listen(agent, EVENT(HEARSAY_MEMBER_UPDATE), on_update, turnover);
}
