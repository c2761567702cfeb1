/* SPDX-License-Identifier: MIT
 *
 * Keeps the positions of members with the small core from confirming our large events.
 */
#include "core/serf/history/positions.h"

/* A state sync does not say whose it is, so then every member must qualify. */
static bool may_confirm(const struct members *m, uint32_t teller, enum history_kind kind)
{
    if (teller != MEMBERS_NONE) {
        return positions_may_hold(members_read(m, teller), kind);
    }

    for (uint32_t i = 0; i < m->listed; i++) {
        if (!positions_may_hold(members_read(m, m->list[i]), kind)) {
            return false;
        }
    }
    return true;
}

void positions_hear(struct history *h, const struct members *m, struct turn *turn, const struct repair_position *position, uint32_t teller,
                    bool starts_here)
{
    const struct history_sender *s = history_find(h, position->life);
    bool is_receipt = s != nullptr && s->unconfirmed != 0 && s->unconfirmed < position->end && position->end <= s->end;
    if (!is_receipt || may_confirm(m, teller, h->kind)) {
        history_hear_position(h, turn, position, teller, starts_here);
    }
}
