/* SPDX-License-Identifier: MIT
 *
 * What /proc tells about other processes. Any of them may end meanwhile, and then looks empty.
 */
#ifndef HEARSAY_AGENT_HANDLERS_PROCESSES_H
#define HEARSAY_AGENT_HANDLERS_PROCESSES_H

#include "agent/base/lists.h"

#include <sys/types.h>

/* Reads /proc/PID/NAME, up to 1 MiB, and splits it at NUL bytes. Free the result with lists_free_words. */
struct words processes_read(pid_t pid, const char *name);
bool processes_is_asleep(pid_t pid);
/* Visits the process and its descendants. */
void processes_visit_tree(pid_t pid, void (*visit)(void *context, pid_t pid), void *context);

/* An agent is a program named hearsay or serf whose command is `agent`. keeper.sh has the same rule. */
bool processes_group_has_agent(pid_t group);
/* Sends the signal to each process of the group that is no agent. Returns whether it has spared an agent. */
bool processes_signal_all_but_agents(pid_t group, int signal);

#endif
