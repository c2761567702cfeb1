/* SPDX-License-Identifier: MIT
 *
 * Counts strikes in a small table, so that a member that serves bad data cannot keep delaying fetches. A full table forgets the member
 * with the fewest strikes.
 */
#include "core/membership/reputation.h"

/* A member with this many strikes is asked last. With one, a single slow transfer would be enough; with many, a bad member would waste many
 * transfers first. */
#define STRIKES_BAD 2

/* Strikes add up to at most this many. Each valid item removes one, so a much higher cap would keep a mended member distrusted for
 * longer. */
#define STRIKES_MAX 16

/* All strikes lapse after this long without a new one. With much less, a bad member would soon be trusted again; with much more, a passing
 * fault would count against it for long. */
#define STRIKES_LAST_S 600

static uint32_t strikes_of(const struct reputation_row *row, const struct turn *turn)
{
    return (uint32_t)(turn->now / 1000000) - row->struck_at_s < STRIKES_LAST_S ? row->strikes : 0;
}

uint64_t reputation_key(const struct members *m, uint32_t slot)
{
    const struct identity *identity = slot == MEMBERS_NONE ? NULL : members_at(m, slot)->identity;
    return identity == NULL ? 0 : bytes_hash(pool_name(identity), 0) | 1;
}

void reputation_strike(struct reputation *r, const struct turn *turn, uint64_t member, uint32_t strikes)
{
    struct reputation_row *row = r->rows;
    for (uint32_t i = 1; i < REPUTATION_MEMBERS && row->member != member; i++) {
        if (r->rows[i].member == member || strikes_of(&r->rows[i], turn) < strikes_of(row, turn)) {
            row = &r->rows[i];
        }
    }

    if (row->member == member) {
        strikes += strikes_of(row, turn);
    }
    *row = (struct reputation_row){member, (uint32_t)(turn->now / 1000000), strikes < STRIKES_MAX ? strikes : STRIKES_MAX};
}

void reputation_credit(struct reputation *r, uint64_t member)
{
    for (uint32_t i = 0; i < REPUTATION_MEMBERS; i++) {
        if (r->rows[i].member == member && r->rows[i].strikes > 0) {
            r->rows[i].strikes--;
        }
    }
}

bool reputation_is_bad(const struct reputation *r, const struct turn *turn, uint64_t member)
{
    for (uint32_t i = 0; i < REPUTATION_MEMBERS; i++) {
        if (r->rows[i].member == member) {
            return strikes_of(&r->rows[i], turn) >= STRIKES_BAD;
        }
    }
    return false;
}
