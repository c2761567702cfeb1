/* SPDX-License-Identifier: MIT
 *
 * The final probe: nobody is declared dead, by ourselves or on the word of others, who answers one more direct ping. The accusation goes
 * along with it, so that the member can deny it to all. Silence counts only if others answered meanwhile (isolation.h).
 */
#ifndef HEARSAY_DETECTOR_FINAL_PROBE_H
#define HEARSAY_DETECTOR_FINAL_PROBE_H

#include "core/membership/claims.h"

struct detector;

/* Sends the ack for a ping that came with an accusation. */
void final_probe_answer(const struct detector *d, struct turn *turn, const struct hearsay_address *to, struct hearsay_bytes ack);
/* The timer of this member's suspicion fired: pings the member, or declares it dead. */
void final_probe_on_timer(struct detector *d, struct turn *turn, uint32_t slot);
/* True if the ack ends a suspicion. */
bool final_probe_on_ack(struct detector *d, struct turn *turn, uint32_t slot, uint32_t sequence);

#endif
