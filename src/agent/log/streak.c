/* SPDX-License-Identifier: MIT
 *
 * See streak.h.
 */
#include "agent/log/streak.h"

#include "core/base/bytes.h"

#define LASTING_MS 30000
#define PAUSE_MS 25000 /* a write may wait for 10 s, and many clients ask every 15 s */
#define PATIENCE_LEAST_MS 10000

void streak_add(struct streak *streak, uint64_t now_ms)
{
    uint64_t pause_ms = now_ms - streak->last_ms;
    if (streak->count == 0 || pause_ms > PAUSE_MS) {
        *streak = (struct streak){.first_ms = now_ms};
    } else if (pause_ms > streak->longest_pause_ms) {
        streak->longest_pause_ms = pause_ms;
    }

    streak->count += streak->count == 0 || now_ms / 1000 != streak->last_ms / 1000; /* one command may make several requests */
    streak->last_ms = now_ms;
}

bool streak_is_lasting(const struct streak *streak, uint64_t least)
{
    return streak->count >= least && streak->last_ms - streak->first_ms >= LASTING_MS;
}

uint64_t streak_patience_ms(const struct streak *streak)
{
    return min_u64(max_u64(2 * streak->longest_pause_ms, PATIENCE_LEAST_MS), PAUSE_MS);
}
