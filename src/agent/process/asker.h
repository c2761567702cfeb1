/* SPDX-License-Identifier: MIT
 *
 * Who has sent the signal that stops the agent. A script that asks for the stop must not be waited for, and must not run again.
 */
#ifndef HEARSAY_AGENT_PROCESS_ASKER_H
#define HEARSAY_AGENT_PROCESS_ASKER_H

/* Call it after libuv handles SIGINT and SIGTERM. */
void asker_watch_signals(void);
/* The session of the process that sent the last of these signals. It is not positive if that is unknown. */
int asker_session(void);

#endif
