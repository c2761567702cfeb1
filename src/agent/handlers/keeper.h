/* SPDX-License-Identifier: MIT
 *
 * The keeper applies handler_timeout after the agent has ended, in order or in a crash. It starts with the first script, and sleeps for as
 * long as the agent lives. The agent keeps a table of its running scripts in a file in memory, which the keeper reads only then.
 *
 * It is a shell script (keeper.sh) and no copy of the agent: init scripts would take a copy for the agent, and an upgrade could not
 * overwrite the program while it runs.
 */
#ifndef HEARSAY_AGENT_HANDLERS_KEEPER_H
#define HEARSAY_AGENT_HANDLERS_KEEPER_H

#include "agent/base/text.h"
#include "agent/handlers/children.h"

struct keeper {
    struct child process;
    int lifeline, table; /* lifeline 0 = it does not run */
};

/* note is what the keeper appends to handlers.lock when it ends the script, or "". */
void keeper_add_row(struct text *table, int script, uint64_t limit_ms, const char *note);
/* Replaces the table, and frees the text. If the keeper cannot start, the next call tries again. */
void keeper_set_table(struct keeper *keeper, uv_loop_t *loop, struct text *table);
/* The keeper takes over. */
void keeper_close(struct keeper *keeper);

#endif
