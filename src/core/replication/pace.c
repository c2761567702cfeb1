/* SPDX-License-Identifier: MIT
 *
 * Keeps repair from crowding out the node's other work. Each byte and each step of work is booked as a debt of time.
 */
#include "core/replication/pace.h"

/* The CPU time that one tree node or entry is taken to cost, since the core has no clock to measure it. Too low a figure lets repair exceed
 * repair_cpu_permille, and too high a figure slows it needlessly. */
#define WORK_US 1

/* Moves free_at forward by the time that the bytes or the work cost at the configured rates, whichever is longer. */
void pace_charge(struct pace *pace, struct turn *turn, uint64_t bytes, uint64_t work)
{
    uint64_t from = pace->free_at > turn->now ? pace->free_at : turn->now;
    uint64_t for_bytes = bytes * 1000000 / turn->options->repair_bytes_per_second;
    uint64_t for_work = work * WORK_US * 1000 / turn->options->repair_cpu_permille;
    pace->free_at = from + (for_bytes > for_work ? for_bytes : for_work);
}

/* Repair may run 20 ms ahead of its budget, so that it needs no timer for each packet. */
bool pace_may_go_on(const struct pace *pace, const struct turn *turn)
{
    return pace->free_at <= turn->now + 20000;
}

/* Stops the sealing of epochs, so that the tree stays the same during a comparison. The answering node cannot know which request is the
 * last, so each request freezes the tree only for span_us. After PACE_HOLD_US, the tree stays unfrozen for equally long. */
void pace_hold_tree(struct pace *pace, struct replica *replica, struct turn *turn, uint64_t span_us)
{
    if (turn->now - pace->hold_began > 2 * PACE_HOLD_US || pace->hold_began == 0) {
        pace->hold_began = turn->now;
    }

    if (turn->now - pace->hold_began < PACE_HOLD_US) {
        uint64_t left = PACE_HOLD_US - (turn->now - pace->hold_began);
        replica_hold(replica, turn, (uint32_t)((left < span_us ? left : span_us) / 1000));
    }
}
