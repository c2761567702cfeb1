/* SPDX-License-Identifier: MIT
 *
 * Undoes what a replica has concluded from a clock that was ahead, and mends versions that a clock in 1970 made wrap around.
 */
#include "core/store/clock/wrong_clock.h"

/* Reopens the epochs that only a fast clock had ended. Returns true if there were any. */
static bool reopen_future_epochs(struct replica *s, uint32_t epoch, uint32_t last_near)
{
    bool is_sealed_ahead = s->passed_epoch > last_near || (s->passed_epoch >= epoch && hlc_is_astray(&s->hlc));
    if (!is_sealed_ahead) {
        return false;
    }

    s->passed_epoch = epoch - 1;
    s->passed_count = 0;
    merkle_step_back(&s->store.merkle, epoch - 1);
    return true;
}

/* Sets `born`, the epoch in which the store began empty, if it is unset or a wrong clock gave it. A store that began in this run and has
 * matched no peer yet is as old as the node's uptime. For any other store we can only notice a date in the future. */
static void correct_creation_epoch(struct replica *s, const struct turn *turn, uint64_t now, uint32_t epoch, uint32_t drift)
{
    uint64_t uptime = (turn->host_now - s->tombstones.started_at) / turn_ms(MERKLE_EPOCH_MS);
    bool is_fresh = s->is_new && s->loaded_epoch == 0;
    bool is_too_early = is_fresh && (s->born == 0 || s->born + uptime + drift + 1 < epoch);
    bool is_in_future = s->born > epoch + drift;
    if (!is_too_early && !is_in_future) {
        return;
    }

    bool counts_back = is_fresh && s->born != 0 && epoch > uptime;
    s->born = counts_back ? epoch - (uint32_t)uptime : epoch;
    sync_points_on_birth(&s->sync_points, s->origin, s->born, s->has_never_served ? SYNC_POINTS_NEVER_SERVED : hlc_ms(now));
}

void wrong_clock_follow(struct replica *s, const struct turn *turn)
{
    if (hlc_wall_ms(&s->hlc, turn->host_now) == 0) {
        return;
    }

    /* A correct clock of a peer may be up to `drift` epochs ahead of ours. Anything later comes from a wrong clock. */
    uint64_t now = hlc_now(&s->hlc, turn->host_now);
    uint32_t epoch = merkle_epoch_of(now) == 0 ? 1 : merkle_epoch_of(now);
    uint32_t drift = (s->hlc.drift_max_ms + MERKLE_EPOCH_MS - 1) / MERKLE_EPOCH_MS;
    uint32_t last_near = epoch + drift;
    s->store.merkle.last_near = last_near;

    bool has_reopened = reopen_future_epochs(s, epoch, last_near);
    bool is_purge_state_ahead = s->tombstones.met_most > last_near || s->tombstones.purge_hlc >= now;
    if (has_reopened || is_purge_state_ahead) {
        tombstones_step_back(&s->tombstones, epoch);
    }

    correct_creation_epoch(s, turn, now, epoch, drift);
}

struct hearsay_entry wrong_clock_unwrap(const struct hearsay_entry *wrapped, uint64_t mark)
{
    struct hearsay_entry entry = *wrapped;
    uint64_t second = hlc_of_ms(MERKLE_EPOCH_MS), age = (0 - entry.version.hlc) / second;
    entry.version.hlc = 2 * second - 1 - (age < second ? age : second - 1);

    if (entry.expires_hlc != 0 && entry.expires_hlc < mark / 2 && !entry.is_tombstone) {
        entry.expires_hlc += mark;
    }
    if (entry.expires_hlc != 0 && entry.expires_hlc < 2 * second) {
        entry.expires_hlc = 2 * second;
    }
    return entry;
}
