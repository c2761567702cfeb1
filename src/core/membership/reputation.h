/* SPDX-License-Identifier: MIT
 *
 * Counts strikes against members that deliver slowly, or send invalid items or wrong bytes. A member with two strikes is distrusted, and
 * the node asks it last. A valid item removes one strike; ten minutes without a strike remove all. Members are known by a hash of the name,
 * which a restart does not change.
 */
#ifndef HEARSAY_MEMBERSHIP_REPUTATION_H
#define HEARSAY_MEMBERSHIP_REPUTATION_H

#include "core/membership/members.h"

/* Strikes are kept for this many members, and a further one replaces the member with the fewest. With far fewer, bad members would push
 * each other out and be trusted again. */
#define REPUTATION_MEMBERS 64

/* Other members get this long to deliver before a distrusted one is asked. With much less, distrust would have no effect; with much more,
 * data that only such a member has would come late. */
#define REPUTATION_WAIT_US 3000000u

/* The strikes for each offence. */
enum { REPUTATION_INVALID = 1, REPUTATION_SLOW = 1, REPUTATION_WRONG_BYTES = 4 };

struct reputation {
    struct reputation_row {
        uint64_t member;
        uint32_t struck_at_s, strikes;
    } rows[REPUTATION_MEMBERS];
};

/* Returns the hash that the other calls take as `member`, or 0 if the slot is free. */
uint64_t reputation_key(const struct members *m, uint32_t slot);
void reputation_strike(struct reputation *r, const struct turn *turn, uint64_t member, uint32_t strikes);
void reputation_credit(struct reputation *r, uint64_t member);
bool reputation_is_bad(const struct reputation *r, const struct turn *turn, uint64_t member);

#endif
