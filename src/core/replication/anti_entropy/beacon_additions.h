/* SPDX-License-Identifier: MIT
 *
 * What purges, clocks and fills add to the comparison of roots in beacons.c. Each question names the textbook's answer. To follow the
 * textbook, assume that answer, and skip the notifications, whose names contain "_on_".
 */
#ifndef HEARSAY_REPLICATION_BEACON_ADDITIONS_H
#define HEARSAY_REPLICATION_BEACON_ADDITIONS_H

#include "core/replication/anti_entropy/beacons.h"

/* Does our root mean anything at the moment? Textbook: yes. */
bool beacon_additions_may_send(const struct beacons *b, const struct turn *turn);
/* May change the times in the head of our beacon. */
void beacon_additions_on_send(const struct beacons *b, const struct turn *turn, struct store_message_head *head);

void beacon_additions_on_beacon(struct beacons *b, const struct turn *turn, uint32_t peer, const struct store_message *m);
/* Would equal stores have equal roots? Textbook: yes. */
bool beacon_additions_may_compare(const struct beacons *b, uint32_t peer);
/* Are we almost empty, so that nearly everything differs whatever the roots say? Textbook: no. */
bool beacon_additions_need_fill(const struct beacons *b, const struct store_message_beacon *theirs);
void beacon_additions_on_equal(struct beacons *b, const struct turn *turn, uint32_t peer, uint32_t epoch);

#endif
