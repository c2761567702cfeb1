/* SPDX-License-Identifier: MIT
 *
 * Tracks the search for the first missing message of one sender, and decides when it ends. The node asks each member until that one says
 * that it lacks the message. In a large cluster it asks a sample of GAP_SAMPLE members. A member may get the message after it has answered,
 * so a long search ends with a last call to all that have answered.
 */
#ifndef HEARSAY_SERF_GAP_H
#define HEARSAY_SERF_GAP_H

#include <stdint.h>

/* A search asks up to this many members before it gives up a message; it is a multiple of 64. With far fewer, it would often miss the only
 * member that has it; with many more, each loss would take longer to report. */
#define GAP_SAMPLE 128

/* The search starts anew whenever the sender's next number advances. */
struct gap {
    uint64_t ask_at;       /* 0 = nothing is missing */
    uint64_t since;        /* when the search began or got its first answer, or when an answer last offered the message */
    uint64_t last_call_at; /* 0 = there was none */
    uint64_t kept_from;    /* the lowest number still held by a member that has dropped the message; 0 = no member has dropped it */
    int64_t gone_at;       /* host time by which the number before kept_from was sent */
    uint64_t lacking[GAP_SAMPLE / 64]; /* members that have answered without it, by slot modulo GAP_SAMPLE */
    uint32_t source;                   /* slot of a member that may have it */
    uint32_t asks, answers;
    bool has_sender_answered;
};

enum gap_sender {
    GAP_SENDER_LACKS,  /* it has said so, or keeps no numbers */
    GAP_SENDER_SILENT, /* it counts as alive, and has not answered */
    GAP_SENDER_FAILED, /* it may return with its journal */
    GAP_SENDER_GONE    /* it has left, or we do not know it */
};

enum gap_members {
    GAP_NONE_ANSWERED,
    GAP_SOME_SILENT,
    GAP_ALL_LACK,   /* none of them has ever had it */
    GAP_ALL_DROPPED /* none has it, and some have had it */
};

#define GAP_FOREVER UINT64_MAX

/* For how long the node searches before it reports the message as missed. can_wait: nothing waits behind the gap, and the sender's history
 * has not expired. */
uint64_t gap_patience_us(enum gap_sender sender, enum gap_members members, bool can_wait);

enum gap_step { GAP_ASK, GAP_CALL_LAST, GAP_GIVE_UP };

/* far_us: the round trip to the farthest site. */
enum gap_step gap_next_step(const struct gap *gap, uint64_t now, uint64_t patience_us, uint64_t far_us);

static inline bool gap_has_answered(const struct gap *gap, uint32_t slot)
{
    return (gap->lacking[slot % GAP_SAMPLE / 64] >> slot % 64 & 1) != 0;
}

/* Notes that the member lacks the message. Returns false if it, or a member that shares its bit in `lacking`, has said so before. */
bool gap_note_answer(struct gap *gap, uint32_t slot);

#endif
