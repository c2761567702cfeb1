/* SPDX-License-Identifier: MIT
 *
 * Raises this node's incarnation, and judges large steps in the incarnations that others claim. Both rules keep the numbers from running
 * out.
 */
#include "core/membership/incarnations.h"

#include "core/membership/detection.h"

/* The incarnation stops at its maximum, because it would wrap to 0 and lose against every claim. */
uint32_t incarnations_raise(struct members *m, const struct turn *turn, uint32_t known)
{
    if (known > m->next_incarnation) {
        m->next_incarnation = known;
    }
    if (m->next_incarnation < UINT32_MAX) {
        m->next_incarnation++;
    }

    members_believe(m, turn, m->self, members_at(m, m->self)->state, m->next_incarnation);
    return m->next_incarnation;
}

/* Does a member vouch for the incarnation, because it has it in its own list? That holds for push-pull, for repair, and for a member's
 * accusation of this node. It does not hold for plain gossip. */
static bool has_witness(const struct members *m, uint32_t slot, const struct claim_source *source)
{
    if (source->reason == HEARSAY_BECAUSE_PUSH_PULL || source->peer != NULL || source->is_repair) {
        return true;
    }
    return slot == m->self && source->from != NULL && members_find_alive_at(m, source->from) != MEMBERS_NONE;
}

/* Differs: memberlist believes any incarnation, so one false claim with the highest makes every refutation too old for ever. But honest
 * leaps occur too: a new process counts from 1, and a node that was away has missed many steps. So a node believes every claim in the
 * lower half of the numbers, which leaves the upper half for refutations. In the upper half, a leap needs a witness. */
bool incarnations_is_leap(const struct members *m, struct turn *turn, uint32_t slot, uint32_t incarnation,
                          const struct claim_source *source)
{
    uint32_t known = members_at(m, slot)->incarnation;
    bool is_far = incarnation > DETECTION_FREE_INCARNATIONS && incarnation > known && incarnation - known > DETECTION_LEAP_MAX;
    if (!is_far || !detection_has_final_probe(turn->options)) {
        return false;
    }

    bool leaves_room = incarnation <= UINT32_MAX - DETECTION_LEAP_MAX;
    if (leaves_room && has_witness(m, slot, source)) {
        return false;
    }

    turn->counters->drop_leap++;
    return true;
}
