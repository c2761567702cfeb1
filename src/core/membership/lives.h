/* SPDX-License-Identifier: MIT
 *
 * A life is the generation of a member: it identifies one process, as in Cassandra, so that others notice a restart. It is a random odd
 * number in the member's alive claims. A process that hears of another life under its name raises its incarnation, so its own life
 * spreads like any claim.
 *
 * Serf and memberlist pass claims on without the life. A node then keeps the life that it knew, but clears its lowest bit to mark it
 * as unconfirmed. It does not pass that life on, and asks the member at their next ping.
 */
#ifndef HEARSAY_MEMBERSHIP_LIVES_H
#define HEARSAY_MEMBERSHIP_LIVES_H

#include "core/membership/members.h"

#define LIVES_SURE 1u     /* in an identity: the life is confirmed for the member's present incarnation */
#define LIVES_QUESTION 1u /* as the life in a claim about the receiver with incarnation 0: "send me your alive claim" */

/* The life that may be told to others, or 0. */
static inline uint32_t lives_sure(const struct identity *identity)
{
    return (identity->life & LIVES_SURE) != 0 ? identity->life : 0;
}

/* Are both lives known, and different? */
static inline bool lives_differ(uint32_t a, uint32_t b)
{
    return a > LIVES_QUESTION && b > LIVES_QUESTION && (a | LIVES_SURE) != (b | LIVES_SURE);
}

/* Are both lives known, and equal? */
static inline bool lives_match(uint32_t a, uint32_t b)
{
    return a > LIVES_QUESTION && (a | LIVES_SURE) == (b | LIVES_SURE);
}

static inline void lives_set(struct members *m, struct turn *turn, uint32_t slot, uint32_t life)
{
    const struct identity *i = members_read(m, slot)->identity;
    if (i->life != life) {
        (void)members_change_identity(m, turn, slot, &i->address, pool_meta(i), i->versions, life);
    }
}

/* Takes the life from a claim that repeats the known incarnation, if ours is unconfirmed. Another life means that the member has
 * restarted. */
static inline void lives_confirm(struct members *m, struct turn *turn, uint32_t slot, const struct message_alive *claim)
{
    const struct member *member = members_read(m, slot);
    bool repeats_incarnation = claim->life != 0 && claim->incarnation == member->incarnation;
    if (!repeats_incarnation || !members_lives(member) || lives_sure(member->identity) != 0) {
        return;
    }

    bool is_restart = lives_differ(member->identity->life, claim->life);
    lives_set(m, turn, slot, claim->life);
    if (is_restart) {
        members_report(m, turn, slot, MEMBERS_RESTARTED, &(struct hearsay_cause){.reason = HEARSAY_BECAUSE_ALIVE_HEARD});
    }
}

#endif
