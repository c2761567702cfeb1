/* SPDX-License-Identifier: MIT
 *
 * Decides how long a node searches for a missing message. Giving up early loses an event, and giving up late holds up the sender's later
 * events. A table sets the time by what the sender and the other members have answered.
 */
#include "core/serf/history/gap.h"

/* A member's word that it lacks a message counts for this long; after a longer search, all are asked once more. With much more, an event
 * could be reported as missed although a member has got it meanwhile. */
#define ANSWER_FRESH_US 5000000u

/* The members get this long to answer that last request. With much less, the node would give up before the answers arrive; with much more,
 * the sender's later events would wait longer. */
#define LAST_CALL_US 1000000u

uint64_t gap_patience_us(enum gap_sender sender, enum gap_members members, bool can_wait)
{
    /* The times are in seconds. A message may be in flight for 3 s, and members that have just restarted need 10 s to find the sender.
     * If nobody has answered, this node may be cut off, so it waits ten minutes. Silent members get much less, because the sender's later
     * events are held back meanwhile. */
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

enum gap_step gap_next_step(const struct gap *gap, uint64_t now, uint64_t patience_us, uint64_t far_us)
{
    bool has_time_left = patience_us != 0 && now - gap->since < patience_us + 10 * far_us;
    if (patience_us == GAP_FOREVER || has_time_left) {
        return GAP_ASK;
    }

    bool has_called = gap->last_call_at > gap->since;
    uint64_t age_us = now - (has_called ? gap->last_call_at : gap->since);
    if (age_us > ANSWER_FRESH_US + 2 * far_us) {
        return GAP_CALL_LAST;
    }
    bool awaits_last_answers = has_called && age_us < LAST_CALL_US + far_us;
    return awaits_last_answers ? GAP_ASK : GAP_GIVE_UP;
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
