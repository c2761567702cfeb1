/* SPDX-License-Identifier: MIT
 *
 * Answers about the shared store as RPC writes them: entries and changes. It asks for nothing and waits for nothing.
 */
#ifndef HEARSAY_AGENT_KV_WRITE_H
#define HEARSAY_AGENT_KV_WRITE_H

#include "agent/views/view.h"

#define KV_INCOMPLETE "it is not here, but %s: ask another agent" /* with the gap */

/* {Key, Size, Hlc, Origin, Writer, TTL, Value}; TTL is what is left of it in ms, 0 = it stays. HTTP gets its JSON. */
void kv_write_entry(struct text *out, enum face face, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, bool has_value);
/* The same with Change and Event: "put" or "delete". */
void kv_write_change(struct text *out, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, uint64_t change);
/* {Event, Change}: "reset": forget what you know, everything follows; "listed": that was everything. A gap goes into Incomplete. */
void kv_write_mark(struct text *out, const char *event, uint64_t change, const char *gap);
/* {Copies, Hlc, Origin}: a put that went well. */
void kv_write_done(struct text *out, const struct hearsay_event *event);
/* {member, found, moved, bytes}: a repair. */
void kv_write_repaired(struct text *out, const struct hearsay_event *event);
/* Frees the names of writers. */
void kv_writers_deinit(struct agent *agent);

#endif
