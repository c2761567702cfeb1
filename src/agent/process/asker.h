/* SPDX-License-Identifier: MIT
 *
 * Who has asked the agent to stop. If such a script ran again after the restart, it would restart the agent again. A script can ask in
 * three ways: with a signal, with the request `leave` (rpc/requests.c), or through a supervisor's command.
 */
#ifndef HEARSAY_AGENT_PROCESS_ASKER_H
#define HEARSAY_AGENT_PROCESS_ASKER_H

#include "agent/base/lists.h"
#include "agent/handlers/stop_rules.h"

/* Call it after libuv handles SIGINT and SIGTERM. */
void asker_watch_signals(void);
/* The session of the process that sent the last of these signals. It is not positive if that is unknown. */
int asker_session(void);
/* What the processes of a script reveal when the stop begins, and what they reveal later. */
enum run_role asker_first_role(int script);
enum run_role asker_later_role(int script);
/* Does this command line stop or restart a service with one of these names? */
bool asker_is_stop_command(const struct words *command, const struct words *names);

#endif
