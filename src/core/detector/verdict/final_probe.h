/* SPDX-License-Identifier: MIT
 *
 * The final probe is one more direct ping before a verdict. A member that answers it stays alive, whether this node or another has
 * accused it. The ping carries the accusation, so that the member can refute it. Silence counts only if other members answered in the
 * meantime (isolation.h).
 */
#ifndef HEARSAY_DETECTOR_FINAL_PROBE_H
#define HEARSAY_DETECTOR_FINAL_PROBE_H

#include "core/membership/claims.h"

struct detector;

/* Sends the ack for a ping that came with an accusation. */
void final_probe_answer(const struct detector *d, struct turn *turn, const struct hearsay_address *to, struct hearsay_bytes ack);
/* The timer of this member's suspicion fired: pings the member, or declares it dead. */
void final_probe_on_timer(struct detector *d, struct turn *turn, uint32_t slot);
/* Returns true if the ack ends a suspicion. */
bool final_probe_on_ack(struct detector *d, struct turn *turn, uint32_t slot, uint32_t sequence);

#endif
