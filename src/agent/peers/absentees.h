/* SPDX-License-Identifier: MIT
 *
 * Tells why members have not confirmed a user event. A member that has restarted has forgotten its events, and one that joined later was
 * never meant to get them. Their answers look like those of a member that missed the event, so the agent notes when it met each member,
 * and when each restarted. That also works for members that never answer, such as Serf's.
 */
#ifndef HEARSAY_AGENT_ABSENTEES_H
#define HEARSAY_AGENT_ABSENTEES_H

#include "agent/peers/spread.h"

#include <jansson.h>

/* Both tables have a time on the node's clock for each name. */
struct acquaintances {
    json_t *met, *restarted;
    int64_t first_met_us; /* valid once `met` exists */
};

struct absentees {
    json_t *answers;     /* by name: has it heard? Only until absentees_finish */
    struct text reasons; /* a MessagePack map from each reason to the names */
    uint32_t excused;    /* have answered, but cannot tell whether they got the event, or joined later */
};

void absentees_note(struct acquaintances *known, const struct hearsay_event *event, int64_t now_us);
void absentees_forget(struct acquaintances *known);

void absentees_add(struct absentees *a, const char *name, bool has_heard);
/* Judges all members that have not left. The spread must be finished. */
void absentees_finish(struct absentees *a, const struct agent *agent, const struct acquaintances *known, const struct spread *spread);
void absentees_clear(struct absentees *a);

#endif
