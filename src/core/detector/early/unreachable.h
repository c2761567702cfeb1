/* SPDX-License-Identifier: MIT
 *
 * The option unreachable_ms. A suspicion is long in order to protect paused processes. But the kernel of a paused process still completes
 * TCP handshakes, and a host without power does not. So a node whose probe has failed dials the suspect a few times. If no attempt is
 * accepted or refused, the final probe follows at once.
 */
#ifndef HEARSAY_DETECTOR_UNREACHABLE_H
#define HEARSAY_DETECTOR_UNREACHABLE_H

#include "core/detector/detector.h"

/* Returns the member that this round must probe, or MEMBERS_NONE. Every second probe goes to the next member on the ring, so that nobody
 * waits more than two rounds for a probe. */
uint32_t unreachable_next_target(struct detector *d, struct turn *turn);
void unreachable_on_failed_probe(struct detector *d, struct turn *turn, uint32_t slot);
/* A recheck is due while s->dials is DIALS_RUNNING. */
void unreachable_on_recheck(struct detector *d, struct turn *turn, struct suspicion *s);
/* A connection was accepted or refused, or has failed on our side. The usual timers then apply. */
void unreachable_give_up(struct detector *d, const struct identity *target);

#endif
