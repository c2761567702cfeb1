/* SPDX-License-Identifier: MIT
 *
 * Decides whether a node answers a question of a comparison that a peer leads. The rule is a pure function.
 */
#ifndef HEARSAY_REPLICATION_REFUSAL_H
#define HEARSAY_REPLICATION_REFUSAL_H

#include "core/wire/store_message.h"

constexpr uint32_t REFUSAL_NO_ROOM_MS = 1000; /* by this pause, a leader recognises that we have no room */

struct refusal_facts {
    bool is_purging;       /* our tree is losing its tombstones right now */
    bool has_no_room;      /* for the entries that the comparison would bring */
    bool has_other_leader; /* we take part in another comparison */
    bool is_opening;       /* this is the first question of the peer's comparison */
    uint64_t debt_us;      /* until the pace of repair allows more work */
};

/* With STORE_MESSAGE_BUSY, the peer repeats its question after the pause. With STORE_MESSAGE_YIELD, it gives the comparison up,
 * unless an operator has asked for it, or it has just learnt that neither side has room. */
struct refusal {
    bool is_refused;
    enum store_message_status status;
    uint32_t retry_ms;
};

struct refusal refusal_decide(const struct refusal_facts *facts);

#endif
