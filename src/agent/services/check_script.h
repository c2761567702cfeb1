/* SPDX-License-Identifier: MIT
 *
 * What the end of a check's script says: the text for people, and whether the host was to blame. Both are pure functions.
 */
#ifndef HEARSAY_AGENT_CHECK_SCRIPT_H
#define HEARSAY_AGENT_CHECK_SCRIPT_H

#include "agent/base/text.h"
#include "agent/handlers/script.h"

/* Fills an empty text with at most CHECKS_OUTPUT_BYTES: a line for lists and logs, and the end of the output. After a failure that line
 * has both the first and the last line of the script, because Nagios plugins begin with the cause, while curl and Python end with it. */
void check_script_describe(const struct script_result *result, uint64_t timeout_ms, struct text *out);
/* Did it fail because a shell of this command could not fork? The same words from a service, or from another host, do not count. */
bool check_script_could_not_fork(const struct script_result *result, const char *command);

#endif
