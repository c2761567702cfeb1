/* SPDX-License-Identifier: MIT
 *
 * Whether a handler falls behind for good. A batch and one long run also fill its queue, but only once. So the queue is measured when runs
 * end, at least 15 s apart, and must have reached a new length four times since it was last empty.
 */
#ifndef HEARSAY_AGENT_HANDLERS_BACKLOG_RULES_H
#define HEARSAY_AGENT_HANDLERS_BACKLOG_RULES_H

#include <stdint.h>

#define BACKLOG_LATE_MS 60000 /* a shorter wait of an event is worth no word */

/* Begins as zero. Times are milliseconds. */
struct backlog {
    uint64_t measured_at, rose_at;
    uint32_t peak, rises;
};

/* Call it when a run ends, with the number of waiting events and the wait of the oldest. Returns for how long from now the handler counts
 * as late, or 0 if this run does not show that. The verdict expires, since the next run may wait for `hearsay status` to succeed. */
uint64_t backlog_rules_judge(struct backlog *b, uint64_t now, uint32_t waiting, uint64_t waited_ms);

#endif
