/* SPDX-License-Identifier: MIT
 *
 * The table of admission, which keeps the whole decision in one place. A node has one of three stances.
 *
 * An open node believes members. It acks the ping of an unknown sender, which may have just joined. It ignores a sender that mistakes us
 * for a member of its own cluster, so that the sender notices that this member is gone.
 *
 * A closed node believes nobody, but answers every ping that carries no accusation. A refused node answers only pings that name no sender,
 * such as an inspector's.
 */
#include "core/lifecycle/admission.h"

enum admission_stance {
    STANCE_OPEN,
    STANCE_CLOSED, /* the node is on trial (belonging.h) or evicted, and believes nothing */
    STANCE_REFUSED /* it is closed, and knows that the cluster around it is not its own */
};

#define DROP ADMISSION_DROP
#define SKIP ADMISSION_SKIP
#define ANSWER ADMISSION_ANSWER
#define ACCEPT ADMISSION_ACCEPT

/* clang-format off */
static const uint8_t admissions[][ADMIT_MESSAGES][SENDERS] = {
    /*                           nameless member  unknown foreign acquainted */
    [STANCE_OPEN] = {
        [ADMIT_PING] =          {ACCEPT,  ACCEPT, ANSWER, DROP,   ANSWER},
        [ADMIT_ACCUSING_PING] = {ACCEPT,  ACCEPT, DROP,   DROP,   ANSWER},
        [ADMIT_INDIRECT_PING] = {ACCEPT,  ACCEPT, ANSWER, DROP,   ANSWER},
        [ADMIT_MARK] =          {DROP,    ACCEPT, DROP,   DROP,   DROP},
        [ADMIT_OTHER] =         {ACCEPT,  ACCEPT, ACCEPT, ACCEPT, ACCEPT}},
    [STANCE_CLOSED] = {
        [ADMIT_PING] =          {ANSWER,  ANSWER, ANSWER, ANSWER, ANSWER},
        [ADMIT_ACCUSING_PING] = {DROP,    DROP,   DROP,   DROP,   DROP},
        [ADMIT_INDIRECT_PING] = {SKIP,    SKIP,   SKIP,   SKIP,   SKIP},
        [ADMIT_MARK] =          {SKIP,    SKIP,   SKIP,   SKIP,   SKIP},
        [ADMIT_OTHER] =         {SKIP,    SKIP,   SKIP,   SKIP,   SKIP}},
    [STANCE_REFUSED] = {
        [ADMIT_PING] =          {ANSWER,  DROP,   DROP,   DROP,   DROP},
        [ADMIT_ACCUSING_PING] = {DROP,    DROP,   DROP,   DROP,   DROP},
        [ADMIT_INDIRECT_PING] = {SKIP,    SKIP,   SKIP,   SKIP,   SKIP},
        [ADMIT_MARK] =          {SKIP,    SKIP,   SKIP,   SKIP,   SKIP},
        [ADMIT_OTHER] =         {SKIP,    SKIP,   SKIP,   SKIP,   SKIP}},
};
/* clang-format on */

#undef DROP
#undef SKIP
#undef ANSWER
#undef ACCEPT

enum admission admission_of(enum phase phase, bool is_on_trial, enum admission_sender sender, enum admission_message message)
{
    enum admission_stance stance = STANCE_OPEN;
    if (is_on_trial || phase_is_silent(phase)) {
        stance = phase == PHASE_REFUSED ? STANCE_REFUSED : STANCE_CLOSED;
    }

    return (enum admission)admissions[stance][message][sender];
}
