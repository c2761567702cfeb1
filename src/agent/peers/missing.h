/* SPDX-License-Identifier: MIT
 *
 * The members of this agent's former life that it has not met again. After all agents were down together, only their address books know
 * who is missing. The agent tells these names as facts, and src/common/explain/incident_missing.c judges them. Like the list of problems,
 * they exist once in the process.
 */
#ifndef HEARSAY_AGENT_MISSING_H
#define HEARSAY_AGENT_MISSING_H

#include "agent/agent.h"
#include "agent/base/places.h"

/* Takes the book, which was written at that unix time. A member is forgotten after patience_ms, as if it had failed. */
void missing_open(struct agent *agent, struct places *book, uint64_t written_s, uint64_t patience_ms);
/* Calls visit with each struct place. */
void missing_visit(const struct agent *agent, void (*visit)(void *context, void *place), void *context);
/* Writes the field "address_book" of the document "problems" as JSON, with at most so many members. False if there is none. */
bool missing_json(const struct agent *agent, size_t rows, struct text *out);

/* An operator has run force-leave with a name that is no member's. The agent tells that as a fact, until the member joins. */
void missing_remove(struct agent *agent, const char *name);
/* Each such order also calls `forget`, which takes the name out of the book on disk. */
void missing_on_removal(void (*forget)(void *context, const char *name), void *context);
/* Counts these orders. */
uint64_t missing_removals(void);
/* Sets items to those of the field "removed" of the document "problems". */
void missing_list_removed(const struct agent *agent, size_t rows, struct text *items);

#endif
