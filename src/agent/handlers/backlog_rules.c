/* SPDX-License-Identifier: MIT
 *
 * See backlog_rules.h.
 */
#include "agent/handlers/backlog_rules.h"

#define PERIOD_MS 15000
#define LATE_RISES 4
#define LATE_EVENTS 10
#define PEAK_LASTS_MS 300000 /* so that an old batch does not hide new growth */

uint64_t backlog_rules_judge(struct backlog *b, uint64_t now, uint32_t waiting, uint64_t waited_ms)
{
    if (waiting == 0) {
        *b = (struct backlog){0};
        return 0;
    }
    if (b->peak > 0 && now - b->measured_at < PERIOD_MS) {
        return 0;
    }

    uint64_t since_rise_ms = now - b->rose_at;
    b->measured_at = now;
    if (waiting <= b->peak) {
        if (since_rise_ms >= PEAK_LASTS_MS) {
            *b = (struct backlog){.measured_at = now, .rose_at = now, .peak = waiting};
        }
        return 0;
    }

    b->peak = waiting;
    b->rose_at = now;
    b->rises++;
    if (b->rises < LATE_RISES || waiting < LATE_EVENTS || waited_ms < BACKLOG_LATE_MS) {
        return 0;
    }

    /* Until the next rise is overdue, so that events in bursts cause one problem and not many. */
    return (since_rise_ms < PEAK_LASTS_MS ? since_rise_ms : PEAK_LASTS_MS) + PERIOD_MS;
}
