/* SPDX-License-Identifier: MIT
 *
 * The final probe: nobody is declared dead, by ourselves or on the word of others, who answers one more direct ping. The accusation goes
 * along with it, so that the member can deny it to all. Silence counts only if others answered meanwhile (isolation.h).
 */
#ifndef HEARSAY_MEMBERSHIP_FINAL_PROBE_H
#define HEARSAY_MEMBERSHIP_FINAL_PROBE_H

#include "core/membership/claims.h"

/* The timer of this suspicion fired. True when its time is up and the member was silent; else pings it if that is due, and sets the timer.
 */
bool final_probe_is_silent(struct membership *b, struct turn *turn, struct suspicion *suspicion);
/* Sends the ack for a ping that came with an accusation. */
void final_probe_answer(const struct membership *b, struct turn *turn, const struct hearsay_address *to, struct hearsay_bytes ack);
/* Whom this sequence asked, or NULL. */
const struct suspicion *final_probe_find(const struct suspicions *s, uint32_t sequence);

#endif
