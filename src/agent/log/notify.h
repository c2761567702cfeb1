/* SPDX-License-Identifier: MIT
 *
 * Telling systemd how we are: datagrams to $NOTIFY_SOCKET. Nothing happens without it.
 */
#ifndef HEARSAY_AGENT_NOTIFY_H
#define HEARSAY_AGENT_NOTIFY_H

#include <stdint.h>

/* state: "READY=1", "STOPPING=1", "WATCHDOG=1", … */
void notify_send(const char *state);
/* Until notify_started, asks for more time as long as the calling thread makes progress. A large store may take many minutes to read. */
void notify_starting(void);
/* Sends the first READY=1. */
void notify_started(void);
/* How often WATCHDOG=1 is to be sent; 0 = never. */
uint64_t notify_watchdog_ms(void);

#endif
