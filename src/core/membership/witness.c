/* SPDX-License-Identifier: MIT
 *
 * See witness.h.
 */
#include "core/membership/witness.h"

#include "core/membership/detection.h"

#define WITNESSES_ENOUGH 128 /* members of a large cluster that look into a suspicion */

static bool is_witness(struct turn *turn)
{
    return turn->population <= WITNESSES_ENOUGH || rng_below(turn->rng, turn->population) < WITNESSES_ENOUGH;
}

void witness_on_change(struct membership *b, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause)
{
    const struct member *member = members_at(&b->members, slot);
    if (!detection_has_rounds(turn->options) || slot == b->members.self || member->identity == NULL) {
        return;
    }
    if (change == MEMBERS_SUSPECTED && cause->reason == HEARSAY_BECAUSE_ACCUSED && is_witness(turn)) {
        round_trips_on_suspicion(b, turn, slot);
    } else if (change == MEMBERS_CLEARED && turn->now >= b->round_trips.explains_until && is_witness(turn)) {
        survey_begin(b, turn, slot);
    } else if (change == MEMBERS_DIED) {
        tunnels_reset(b, turn, slot);
        if (member->status == MEMBERS_STATUS_FAILED && b->isolation.since == 0) {
            troubles_on_failure(b, turn, slot);
        }
    }
}
