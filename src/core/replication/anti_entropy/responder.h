/* SPDX-License-Identifier: MIT
 *
 * The side of a comparison that is asked. It answers each question with tree_diff_answer, or refuses it (refusal.h). It remembers who
 * leads it and whom it has refused, but nothing about the descent.
 */
#ifndef HEARSAY_REPLICATION_RESPONDER_H
#define HEARSAY_REPLICATION_RESPONDER_H

#include "core/replication/anti_entropy/reconcile.h"

/* Somebody asks us; stream 0: by datagram. */
void responder_on_ask(struct reconcile *repair, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m);

#endif
