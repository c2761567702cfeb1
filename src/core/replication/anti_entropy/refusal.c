/* SPDX-License-Identifier: MIT
 *
 * See refusal.h. The first rule that applies gives the answer.
 */
#include "core/replication/anti_entropy/refusal.h"

#include "core/replication/pace.h"

constexpr uint32_t REFUSAL_PURGING_MS = 200;
constexpr uint32_t REFUSAL_YIELD_MS = 100;

struct refusal refusal_decide(const struct refusal_facts *facts)
{
    if (facts->is_purging) {
        return (struct refusal){true, STORE_MESSAGE_BUSY, REFUSAL_PURGING_MS};
    }

    /* "Busy" would tie the peer to a disk that may hang. */
    if (facts->has_no_room) {
        return (struct refusal){true, STORE_MESSAGE_YIELD, REFUSAL_NO_ROOM_MS};
    }

    /* If later questions were refused too, distant peers would abort each other's repairs. */
    if (facts->has_other_leader && facts->is_opening) {
        return (struct refusal){true, STORE_MESSAGE_YIELD, REFUSAL_YIELD_MS};
    }

    if (facts->debt_us > PACE_DEBT_MAX_US) {
        return (struct refusal){true, STORE_MESSAGE_BUSY, (uint32_t)(facts->debt_us / 1000)};
    }
    return (struct refusal){};
}
