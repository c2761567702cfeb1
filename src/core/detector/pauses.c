/* SPDX-License-Identifier: MIT
 *
 * See pauses.h.
 */
#include "core/detector/pauses.h"

#include "core/turn/recorder.h"
#include "core/streams/list_sync.h"

#define PAUSE_ANNOUNCED_TO 3 /* members, by random choice */
#define PAUSE_MENTIONED_US 30000000u

/* We were away for long: let a few members hear that we are here, and hear what is said about us. */
static void announce_after_pause(struct pauses *p, struct streams *streams, struct turn *turn)
{
    uint64_t period = turn_ms(suspicion_least_ms(turn));
    if (p->has_announced && turn->host_now - p->announced_at < period) {
        return;
    }
    p->has_announced = true;
    p->announced_at = turn->host_now;
    for (int i = 0; i < PAUSE_ANNOUNCED_TO; i++) {
        list_sync_begin(streams, turn);
    }
}

static void leave_out_pause(struct pauses *p, struct streams *streams, struct turn *turn, uint64_t now)
{
    uint64_t due = timers_next(turn->timers), attended = now - p->skipped_us;
    uint64_t grace = turn_ms(turn->options->probe_timeout_ms);
    if (!turn->options->attended_time || due == UINT64_MAX || attended <= due + grace) {
        return;
    }
    uint64_t excess = attended - due - grace;
    bool is_same = p->pauses_due == due && excess < grace; /* what piled up during a pause comes in before the timer that was due */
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
    struct hearsay_cause cause = {
        .reason = HEARSAY_BECAUSE_PAUSED, .own_pause_ms = p->last_pause_ms, .own_health = streams->membership->health.score};
    recorder_note(turn->recorder, now, HEARSAY_EVENT_COUNT, members_name(&streams->membership->members, streams->membership->members.self),
                  &cause);
    turn->now = now - p->skipped_us;
    turn->host_now = now;
    if (excess > turn_ms(suspicion_least_ms(turn))) {
        announce_after_pause(p, streams, turn);
    }
}

void pauses_set_time(struct pauses *p, struct streams *streams, struct turn *turn, uint64_t now)
{
    if (now < turn->host_now) {
        now = turn->host_now; /* a host whose clock steps back gets a standstill */
    }
    leave_out_pause(p, streams, turn, now);
    turn->host_now = now;
    turn->now = now - p->skipped_us;
    turn->pause_ms = now < p->paused_until ? p->last_pause_ms : 0;
}
