/* SPDX-License-Identifier: MIT
 *
 * What a member's position proves. A member that knows of a message has it or is about to fetch it, so its position serves the sender as
 * a receipt. A member with the small core is the exception: it compares the positions of large events too, but never has such an event.
 */
#ifndef HEARSAY_SERF_POSITIONS_H
#define HEARSAY_SERF_POSITIONS_H

#include "core/membership/abilities.h"
#include "core/serf/history/history.h"

static inline bool positions_may_hold(const struct member *member, enum history_kind kind)
{
    return kind != HISTORY_LARGE || !abilities_is_small(member);
}

/* As history_hear_position, but it ignores what would be a false receipt. */
void positions_hear(struct history *h, const struct members *m, struct turn *turn, const struct repair_position *position, uint32_t teller,
                    bool starts_here);

#endif
