/* SPDX-License-Identifier: MIT
 *
 * Pings a suspect once more before it is declared dead. In SWIM, a suspect is dead as soon as its suspicion times out, so one member with
 * a bad link can have healthy members declared dead. Here each node checks for itself:
 *
 *  1. The suspicion times out, or another member reports the death.
 *  2. This node pings the suspect directly. That *final probe* carries the accusation, so that the suspect can refute it.
 *  3. It also pings a few other members, to test its own link (isolation.h).
 *  4. If the suspect answers, it stays alive. If it is silent and the other members answer, it is declared dead. Otherwise the fault may
 *     be ours, so the node delays its verdict for a limited time, and probes again.
 *
 * Usually one missed final probe is enough. While a partition heals, so many probes are under way that some get lost, so a suspect must
 * then miss several (verdict.c).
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
