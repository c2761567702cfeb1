/* SPDX-License-Identifier: MIT
 *
 * Detects that the process was paused, and takes the pause out of the clock that the protocol's timers use. Otherwise every pending
 * probe would time out at once when the process resumes.
 */
#include "core/detector/pauses.h"

#include "core/spread/rumors.h"
#include "core/turn/recorder.h"

#define PAUSE_MENTIONED_US 30000000u
#define PAUSE_LONG_US 20000000u  /* the others remember a broadcast for 50 s, unless there are many */
#define PAUSE_BACKLOG_US 500000u /* the host reads what has piled up within this time */

static void leave_out_pause(struct pauses *p, const struct membership *b, struct turn *turn, uint64_t now)
{
    uint64_t due = timers_next(turn->timers), attended = now - p->skipped_us;
    uint64_t grace = turn_ms(turn->options->probe_timeout_ms);
    if (due == UINT64_MAX || attended <= due + grace) {
        return;
    }
    if (attended > due + PAUSE_LONG_US) {
        turn->stale_until = now + PAUSE_BACKLOG_US;
        if (turn->options->personality == HEARSAY_MEMBERLIST) {
            rumors_drop_known(turn, RUMOR_EVENT); /* the others may have forgotten these broadcasts, and would deliver them again */
        }
    }
    if (!turn->options->attended_time) {
        return;
    }

    uint64_t excess = attended - due - grace;
    /* Input that piled up during a pause arrives before the overdue timer fires. It must not count as a new pause. */
    bool is_same = p->pauses_due == due && excess < grace;

    p->skipped_us += excess;
    p->paused_us += excess;
    turn->counters->paused_ms = p->paused_us / 1000;
    if (is_same) {
        return;
    }

    p->pauses_due = due;
    turn->counters->pauses++;
    p->last_pause_ms = (uint32_t)((attended - due) / 1000);
    p->paused_until = now + PAUSE_MENTIONED_US;

    struct hearsay_cause cause = {.reason = HEARSAY_BECAUSE_PAUSED, .own_pause_ms = p->last_pause_ms, .own_health = b->health.score};
    recorder_note(turn->recorder, now, HEARSAY_EVENT_COUNT, members_name(&b->members, b->members.self), &cause);
}

void pauses_set_time(struct pauses *p, const struct membership *b, struct turn *turn, uint64_t now)
{
    if (now < turn->host_now) {
        now = turn->host_now; /* if the host's clock steps back, our time stands still */
    }

    leave_out_pause(p, b, turn, now);
    turn->host_now = now;
    turn->now = now - p->skipped_us;
    turn->pause_ms = now < p->paused_until ? p->last_pause_ms : 0;
}
