/* SPDX-License-Identifier: MIT
 *
 * What happened lately, for people: lines of the event log, with bursts summarised so that they do not push the rest out. Every agent
 * offers them to the others as the document "timeline", and the Unix time of the oldest as "timeline-start". An agent can so show what
 * happened before it started.
 */
#ifndef HEARSAY_AGENT_TIMELINE_H
#define HEARSAY_AGENT_TIMELINE_H

#include "agent/agent.h"
#include "agent/web/backlog.h"

#define TIMELINE_DOCUMENT "timeline"
#define TIMELINE_START_DOCUMENT "timeline-start"
#define TIMELINE_KINDS 32

struct timeline {
    struct agent *agent;
    uint64_t started_ms; /* Unix time */
    struct backlog lines;
    struct timeline_count {
        char event[24];
        uint32_t count;
    } counts[TIMELINE_KINDS]; /* of the last seconds */
    struct timeline_earlier {
        struct backlog lines;
        char observer[HEARSAY_NAME_MAX + 1]; /* the member that remembers furthest back */
        uint64_t start_ms;                   /* how far */
        uint64_t retry_ms;                   /* on the loop's clock */
        bool is_asking, is_complete;
    } earlier;
};

void timeline_open(struct timeline *t, struct agent *agent);
void timeline_deinit(struct timeline *t);

/* timeline_earlier.c: begins to fetch what happened before this agent started, unless that is known. */
void timeline_want_earlier(struct timeline *t);

#endif
