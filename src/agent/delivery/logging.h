/* SPDX-License-Identifier: MIT
 *
 * Writes the node's events to the log, the event log and statsd.
 */
#ifndef HEARSAY_AGENT_LOGGING_H
#define HEARSAY_AGENT_LOGGING_H

#include "agent/agent.h"
#include "agent/log/eventlog.h"
#include "agent/log/metrics.h"

/* Direct messages that the log has not mentioned yet. */
struct dropped_messages {
    uint64_t count, quiet_until_ms;
    char sender[HEARSAY_NAME_MAX + 1]; /* of the last */
};

struct logging {
    struct agent *agent;
    struct eventlog events;
    struct metrics metrics;
    struct dropped_messages messages;
    uint64_t lines_reported; /* dropped lines of the event log that the log has mentioned */
    uint64_t attachment;     /* the last one that the log has covered; see core/turn/hub_view.h */
    bool was_stuck;          /* the file of the event log could not be written at the last look */
    int tape_error;          /* at the last look */
};

bool logging_open(struct logging *logging, struct agent *agent, char *error, size_t size);
/* Writes the first line of the event log. */
void logging_ready(struct logging *logging, const struct hearsay_address *advertised, const char *rpc);

#endif
