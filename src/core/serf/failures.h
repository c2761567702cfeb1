/* SPDX-License-Identifier: MIT
 *
 * Lets the knowledge of failures outlive restarts. In each state sync, nodes tell each other which members have failed and how long ago,
 * and which were pruned or have left. A node also lists a failed member that it never met, with an event that runs no handler. The earliest
 * time of a failure wins, so all nodes forget the member together.
 *
 * Differs: a Serf agent knows only the failures that it has seen itself. It skips these fields.
 */
#ifndef HEARSAY_SERF_FAILURES_H
#define HEARSAY_SERF_FAILURES_H

#include "core/serf/presence.h"
#include "core/wire/repair_message.h"

/* Returns an upper bound for the bytes that failures_write needs. */
size_t failures_bytes(const struct presence *p, const struct members *m);
/* Adds the fields "Failed", "Pruned" and "Left" to Serf's state. */
void failures_write(const struct presence *p, const struct membership *b, const struct turn *turn, struct msgpack_map state);
void failures_merge(struct presence *p, struct membership *b, struct turn *turn, const struct serf_state *theirs);
/* Handles a member that has failed or left lately, as anti-entropy reports it. */
void failures_hear(struct presence *p, struct membership *b, struct turn *turn, const struct repair_gone *gone);

#endif
