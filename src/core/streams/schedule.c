/* SPDX-License-Identifier: MIT
 *
 * Sets the timer of the next state sync. Each time is random, so that nodes that react to the same news do not all sync at once.
 */
#include "core/streams/schedule.h"

#include "core/membership/push_pull.h"

void schedule_soon(struct streams *s, struct turn *turn, uint64_t after_us)
{
    uint64_t soon = turn->now + after_us + rng_below(turn->rng, after_us);
    if (features_adapt_to_load(turn->options) && s->push_pull.is_armed && soon < s->push_pull.at) {
        timers_set(turn->timers, &s->push_pull, soon);
    }
}

void schedule_anew(struct streams *s, struct turn *turn)
{
    if (s->push_pull.is_armed) {
        timers_set(turn->timers, &s->push_pull, turn->now + 1 + rng_below(turn->rng, push_pull_delay_us(turn)));
    }
}
