/* SPDX-License-Identifier: MIT
 *
 * Records that clients subscribed to: events (stream) and log lines (monitor).
 */
#ifndef HEARSAY_AGENT_RECORDS_H
#define HEARSAY_AGENT_RECORDS_H

#include "agent/rpc/session.h"

bool records_stream(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool records_monitor(struct session *session, uint64_t seq, struct hearsay_bytes body);
bool records_stop(struct session *session, uint64_t seq, struct hearsay_bytes body);
/* An event for streams. Member events are held until records_flush or an event of another type, and told together. */
void records_event(struct agent *agent, const struct hearsay_event *event);
/* Listens to HEARSAY_ITEM. */
void records_item(void *agent, const struct hearsay_event *event);
void records_flush(struct agent *agent);
/* Lines of the log for a session that monitors it, as many as fit. */
void records_put_lines(struct session *session);
/* The session ends. */
void records_forget(struct session *session);

#endif
