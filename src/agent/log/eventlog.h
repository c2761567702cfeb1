/* SPDX-License-Identifier: MIT
 *
 * The event log: every event as one JSON line, schema 1. It knows the words of the core, no sockets.
 */
#ifndef HEARSAY_AGENT_EVENTLOG_H
#define HEARSAY_AGENT_EVENTLOG_H

#include "agent/log/sink.h"
#include "common/explain/recall.h"
#include "common/rpc/json.h"

#include <hearsay/hearsay.h>

/* Appends the line of event, newline included. False (nothing appended) for events that are answers to our own wishes. */
bool eventlog_line(struct text *out, const struct hearsay_event *event, uint64_t unix_ms);
/* Appends a line about an event of the agent itself, newline included. */
void eventlog_note(struct text *out, const char *event, uint64_t unix_ms, const struct field *fields);
/* The first line, once the sockets are open. */
void eventlog_ready(struct text *out, const char *name, const struct hearsay_address *address, const char *rpc_addr, int pid);

/* Lists the evidence that applies: reason, accuser, …, own_pause_ms and, flattened, probe_direct … probe_waited_ms. Returns room. */
#define EVENTLOG_EVIDENCE (RECALL_EVIDENCE_COUNT + 1)
struct field *eventlog_evidence(const struct hearsay_cause *cause, struct field room[EVENTLOG_EVIDENCE]);

/* What happened to a member and why, in the sentence that `hearsay why` prints too. Returns out. */
#define EVENTLOG_SENTENCE 1024
const char *eventlog_sentence(char out[EVENTLOG_SENTENCE], const char *event, const struct hearsay_cause *cause);

struct eventlog {
    struct sink sink;
    const char *path; /* NULL = none, "-" = stdout; borrowed */
    struct text line;
};

bool eventlog_open(struct eventlog *log, const char *path, char *error, size_t size);
void eventlog_close(struct eventlog *log);
/* Writes log->line and clears it. Answers whether something is left over (sink_retry). */
bool eventlog_write(struct eventlog *log);

#endif
