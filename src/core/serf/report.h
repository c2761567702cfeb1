/* SPDX-License-Identifier: MIT
 *
 * Carries the host's report to tools that inspect this node from outside. The report is the field "Report" of Serf's state, in the answer
 * to a state sync that brought no members. Serf skips fields that it does not know.
 */
#ifndef HEARSAY_SERF_REPORT_H
#define HEARSAY_SERF_REPORT_H

#include "core/turn/turn.h"

hearsay_err report_set(struct buffer *kept, struct turn *turn, struct hearsay_bytes report);
/* Adds the field to what user_state_write wrote, unless the report is empty. Returns false if memory is out. */
[[nodiscard]] bool report_append(struct buffer *state, struct hearsay_bytes report);

#endif
