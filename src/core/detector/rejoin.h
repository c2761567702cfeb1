/* SPDX-License-Identifier: MIT
 *
 * Healing: looking for failed members again, so that partitions mend and whole clusters find back after an outage without anybody's
 * help. It chooses whom to try and when, and asks by a ping whether that very name answers; what follows (a look at the other side's
 * list, then exchanges) is streams/heal.c's. A member that left is not looked for, unless it is the only seed of a store. The join rounds
 * would find that one anyway, but until then it would take its empty store for the whole one.
 *
 * About one attempt per healing_interval and cluster shortly after a failure, slowing down with its age. An attempt pings
 * a sixth of the failed members, so many of them do not delay finding one.
 * Differs: memberlist never looks again, and Serf joins whatever lives at the address, be it another cluster.
 */
#ifndef HEARSAY_DETECTOR_REJOIN_H
#define HEARSAY_DETECTOR_REJOIN_H

#include "core/membership/claims.h"

struct detector;

struct rejoin {
    struct timer next;
    uint32_t cursor;               /* the walk through the slots goes on here; 0 = not begun */
    uint32_t population;           /* living members when the timer was last set; its interval grows with them */
    uint32_t failures;             /* since then */
    uint8_t hurried_rounds;        /* since the latest failure or leave */
    bool has_found;                /* in the last attempt: one exchange of lists finds all others */
    uint64_t youngest_at;          /* host time of the latest failure */
};

/* Somebody failed, or was remembered from a former life: start looking. */
void rejoin_on_failure(struct rejoin *r, struct detector *d, struct turn *turn);
void rejoin_on_next(struct rejoin *r, struct detector *d, struct turn *turn);
/* Somebody answers to the name of this failed member. */
void rejoin_on_ack(struct rejoin *r, struct detector *d, struct turn *turn, uint32_t slot);

#endif
