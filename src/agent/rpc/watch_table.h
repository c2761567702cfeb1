/* SPDX-License-Identifier: MIT
 *
 * The watches of all sessions. One that has told everything sleeps under its topic, so a write costs nothing for the watches of other
 * keys. All watches of services have one topic, which wakes when the catalog changes.
 */
#ifndef HEARSAY_AGENT_RPC_WATCH_TABLE_H
#define HEARSAY_AGENT_RPC_WATCH_TABLE_H

#include "agent/rpc/session.h"

/* A new watch is awake. */
void watch_table_add(struct subscription *s);
void watch_table_remove(struct subscription *s);
void watch_table_put_to_sleep(struct subscription *s);
/* Wakes the watches that may have news, and returns how many are awake. */
uint32_t watch_table_wake(struct agent *agent);
/* Returns the watches that are awake in turn, also if some fall asleep between the calls. NULL if all sleep. */
struct subscription *watch_table_next_awake(struct agent *agent);

#endif
