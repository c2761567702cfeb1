/* SPDX-License-Identifier: MIT
 *
 * What the small core answers in place of its missing modules. Without an answer, a member would wait, and then blame the network.
 */
#ifndef HEARSAY_SMALL_STAND_INS_H
#define HEARSAY_SMALL_STAND_INS_H

#include "core/node/node.h"

/* From now on, each reliable message is refused with the reason. */
void stand_ins_refuse_messages(struct hearsay_node *node);
/* Returns true for a query of the diagnosis, which the program does not get. */
bool stand_ins_take_query(struct hearsay_node *node, const struct hearsay_event *event);

#endif
