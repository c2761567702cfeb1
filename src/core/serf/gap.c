/* SPDX-License-Identifier: MIT
 *
 * See gap.h.
 */
#include "core/serf/gap.h"

uint64_t gap_patience_us(enum gap_sender sender, enum gap_members members, bool can_wait)
{
    /* In seconds. A message may still be under way for 3, and members that have just restarted need 10 to find the sender. */
    static const uint16_t patience_s[][GAP_ALL_DROPPED + 1] = {
        /* none answered, some silent, all lack, all dropped */
        [GAP_SENDER_LACKS] = {600, 30, 3, 0},
        [GAP_SENDER_SILENT] = {600, 30, 30, 30},
        [GAP_SENDER_FAILED] = {600, 30, 10, 10},
        [GAP_SENDER_GONE] = {600, 30, 10, 10},
    };
    bool may_return = sender == GAP_SENDER_SILENT || sender == GAP_SENDER_FAILED;
    if (can_wait && may_return) {
        return GAP_FOREVER;
    }
    return patience_s[sender][members] * UINT64_C(1000000);
}

bool gap_note_answer(struct gap *gap, uint32_t slot)
{
    if (gap_has_answered(gap, slot)) {
        return false;
    }
    gap->lacking[slot % GAP_SAMPLE / 64] |= UINT64_C(1) << slot % 64;
    gap->answers++;
    return true;
}
