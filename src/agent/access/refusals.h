/* SPDX-License-Identifier: MIT
 *
 * Logs refused requests, because many clients show only the status. Anybody who reaches the port can cause a refusal, so the log gets only
 * a few lines a minute. Each line appears once in that time, so that a client that keeps retrying does not hide the others.
 */
#ifndef HEARSAY_AGENT_REFUSALS_H
#define HEARSAY_AGENT_REFUSALS_H

#include "agent/agent.h"
#include "agent/log/log.h"

#define REFUSAL_LINES 10

struct refusals {
    uint64_t logged[REFUSAL_LINES]; /* hashes of this minute's lines */
    unsigned count;
    uint64_t omitted;
    const char *protocol;
};

/* protocol is a string literal. The line must contain no secret. */
void refusals_log(struct refusals *refusals, struct agent *agent, const char *protocol, enum log_level level, const char *line);

#endif
