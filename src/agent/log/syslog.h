/* SPDX-License-Identifier: MIT
 *
 * The log a second time, to the system's: over /dev/log, without ever waiting for it.
 */
#ifndef HEARSAY_AGENT_SYSLOG_H
#define HEARSAY_AGENT_SYSLOG_H

#include "agent/log/log.h"

/* facility is "LOCAL0", "DAEMON", …, as Serf takes them. False with a line in error. The logger may start later. */
bool syslog_open(const char *facility, char *error, size_t size);
/* The number of a facility, or -1 with a line in error. */
int syslog_facility(const char *facility, char *error, size_t size);
void syslog_close(void);

#endif
